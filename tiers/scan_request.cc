#include "tiers/scan_request.h"

#include <array>
#include <limits>
#include <numeric>
#include <string>
#include <unordered_set>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "relations/handle.h"
#include "tiers/column_filter.h"

namespace varve {
namespace {

constexpr uint32_t kMaxBatchRows = 65'536;
constexpr size_t kNoSlot = std::numeric_limits<size_t>::max();

absl::Status CheckOptions(const RelationSchema& relation, const ScanOptions& options) {
  const size_t num_columns = relation.columns.num_columns();
  if (options.batch_rows < 1 || options.batch_rows > kMaxBatchRows) {
    return absl::InvalidArgumentError(
        StrCat("batch_rows is ", options.batch_rows, ", expected 1 to ", kMaxBatchRows));
  }
  std::unordered_set<size_t> seen;
  for (const size_t column : options.columns.value_or(std::vector<size_t>())) {
    if (column >= num_columns) {
      return absl::InvalidArgumentError(StrCat(relation.name, " has ", num_columns,
                                               " columns, number ", column, " was asked for"));
    }
    if (!seen.insert(column).second) {
      return absl::InvalidArgumentError(StrCat(relation.name, ": column ",
                                               relation.columns.column(column).name,
                                               " is asked for twice; name each column once"));
    }
  }
  return absl::OkStatus();
}

// The handles of rows that can match: those with the key prefix and, as far as the predicate bounds
// the key column behind it, with a value between the bounds.
absl::StatusOr<HandleRange> RangeOf(const RelationSchema& relation, const ScanOptions& options) {
  std::vector<Datum> key = options.key_prefix;
  std::string prefix;
  VARVE_RETURN_IF_ERROR(AppendHandlePrefix(relation, key, &prefix));
  HandleRange range = HandleRange::OfPrefix(prefix);
  if (key.size() >= relation.handle.size()) {
    return range;
  }
  const size_t column = relation.handle[key.size()];
  const PhysicalType type = relation.columns.column(column).type.physical();
  std::vector<const Term*> terms;
  for (const Term& term : options.predicate.terms()) {
    if (term.column == column) {
      terms.push_back(&term);
    }
  }
  Term ends{.column = column, .op = Comparison::kIn};  // only they bound a list that stands alone
  if (terms.size() == 1 && terms.front()->constants.size() > 2) {
    const std::span<const Datum> list = terms.front()->constants.values();
    ends.constants = Row(std::array{list.front(), list.back()});
    terms = {&ends};
  }
  const std::optional<ColumnFilter> filter = ColumnFilter::Of(terms);
  // Of other types not every order is that of encoded keys (-0.0).
  if ((type != PhysicalType::kInt64 && type != PhysicalType::kBytes) || !filter.has_value() ||
      filter->null || filter->ranges.empty()) {
    return range;
  }
  const auto encoded = [&](const Datum& value) -> absl::StatusOr<std::string> {
    key.push_back(value);
    std::string bytes;
    const absl::Status status = AppendHandlePrefix(relation, key, &bytes);
    key.pop_back();
    VARVE_RETURN_IF_ERROR(status);
    return bytes;
  };
  if (const Datum& lower = filter->ranges.front().lower; !lower.is_null()) {
    VARVE_ASSIGN_OR_RETURN(range.lower, encoded(lower));
  }
  if (const Datum& upper = filter->ranges.back().upper; !upper.is_null()) {
    VARVE_ASSIGN_OR_RETURN(const std::string last, encoded(upper));
    range.upper = PrefixSuccessor(last);
  }
  if (range.empty()) {  // nothing can match: readers expect bounds in order all the same
    range.upper = range.lower;
  }
  return range;
}

}  // namespace

void ScanRequest::AddColumn(size_t column) {
  if (slot_of[column] == kNoSlot) {
    slot_of[column] = columns.size();
    columns.push_back(column);
  }
}

std::vector<PhysicalType> ScanRequest::types() const {
  std::vector<PhysicalType> types;
  for (const size_t column : columns) {
    types.push_back(relation->columns.column(column).type.physical());
  }
  return types;
}

absl::StatusOr<ScanRequest> ResolveScan(RelationRef relation, ScanOptions options,
                                        SnapshotId snapshot) {
  VARVE_RETURN_IF_ERROR(CheckOptions(*relation, options));
  if (options.key_prefix.empty()) {
    options.key_prefix = options.predicate.HandlePrefix(*relation);
  }
  VARVE_ASSIGN_OR_RETURN(HandleRange range, RangeOf(*relation, options));
  ScanRequest request{
      .relation = std::move(relation), .options = std::move(options), .range = std::move(range)};
  if (request.options.rows == ScanRows::kVisible) {
    request.at = snapshot;
  }
  const size_t num_columns = request.relation->columns.num_columns();
  request.slot_of.assign(num_columns, kNoSlot);
  std::vector<size_t> all(request.options.columns.has_value() ? 0 : num_columns);
  std::iota(all.begin(), all.end(), size_t{0});
  for (const size_t column : request.options.columns.value_or(all)) {
    request.AddColumn(column);
  }
  request.num_returned = request.columns.size();
  for (const Term& term : request.options.predicate.terms()) {
    request.AddColumn(term.column);
  }
  return request;
}

}  // namespace varve
