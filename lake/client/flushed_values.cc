#include "lake/client/flushed_values.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/int128.h"
#include "base/interval.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/codec/inlined_value.h"
#include "lake/codec/nested_text.h"
#include "lake/guard/violation.h"
#include "lake/statistics/inlined_values.h"
#include "lake/statistics/misread_values.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

// The least HUGEINT is a double too, but DuckDB cannot convert that double back.
bool IsExactAsDouble(std::string_view integer) {
  const bool is_negative = integer.starts_with('-');
  uint128_t bits = ParseUInt128(integer.substr(is_negative ? 1 : 0)).value_or(0);
  if (is_negative && bits >> 127 != 0) return false;
  while (bits != 0 && bits % 2 == 0) bits /= 2;
  return bits >> std::numeric_limits<double>::digits == 0;
}

bool FitsParquetInterval(std::string_view text) {
  Interval value;
  return ParseInterval(text, &value) != TextFault::kNone ||
         (value.micros % 1'000 == 0 && value.micros / 1'000 <= int64_t{UINT32_MAX});
}

bool IsTimeInUtc(std::string_view text) {
  const std::string_view offset = text.substr(std::min(text.find_first_of("+-"), text.size()));
  return !text.starts_with("24") && offset.find_first_of("123456789") == std::string_view::npos;
}

using SurvivesParquet = bool (*)(std::string_view text);

// Collects the leaves whose types have values that do not survive, by their ids.
void FindLeavesAtRisk(const ColumnTree& column, std::map<int64_t, SurvivesParquet>* leaves) {
  if (column.type == "int128" || column.type == "uint128") (*leaves)[column.id] = IsExactAsDouble;
  if (column.type == "interval") (*leaves)[column.id] = FitsParquetInterval;
  if (column.type == "timetz") (*leaves)[column.id] = IsTimeInUtc;
  for (const ColumnTree& field : column.fields) FindLeavesAtRisk(field, leaves);
}

absl::Status CheckFlushedColumn(const CommitView& commit, const RelationSchema& inlined,
                                const StoredTree& column) {
  std::map<int64_t, SurvivesParquet> leaves;
  FindLeavesAtRisk(column.tree, &leaves);
  if (leaves.empty()) return absl::OkStatus();
  std::optional<int64_t> changed;
  const auto judge = [&](int64_t leaf, std::optional<std::string_view> text) {
    const auto found = leaves.find(leaf);
    if (text.has_value() && found != leaves.end() && !found->second(*text)) changed = leaf;
  };
  return commit.ForEachChange(inlined.id, [&](const VisitedRow* before, const VisitedRow* after) {
    if (after != nullptr || before->Value(column.position).is_null()) return absl::OkStatus();
    const Type& stored = inlined.columns.column(column.position).type;
    ForEachLeafValue(column.tree, TextOfInlined(stored, before->Value(column.position)), judge);
    if (!changed.has_value()) return absl::OkStatus();
    return InvalidCommit(
        kFlushedValuesRule,
        StrCat("the flush of table ", ParseInlinedName(inlined.name)->table_id,
               " would change the value of column ", *changed, " in row ", before->Key(0),
               ", which Parquet cannot hold"),
        "leave the table's rows in the catalog, by CALL set_option('auto_compact', false, "
        "table_name => …) and a new ATTACH, or update such values and expire the snapshots that "
        "show them");
  });
}

// An import brings such values. Once they are in a file, nothing tells what was meant.
absl::Status CheckNoneIsMisread(const CommitView& commit, const RelationSchema& inlined) {
  MisreadValueFinder finder(&commit);
  return commit.ForEachChange(
      inlined.id, [&](const VisitedRow* before, const VisitedRow* after) -> absl::Status {
        if (after != nullptr) return absl::OkStatus();
        VARVE_ASSIGN_OR_RETURN(const std::vector<MisreadValue> values, finder.In(*before));
        if (values.empty() || !values[0].correction().has_value()) return absl::OkStatus();
        return InvalidCommit(
            kFlushedValuesRule,
            StrCat("the flush of table ", ParseInlinedName(inlined.name)->table_id,
                   " would write a value that DuckDB misreads, because ", values[0].cause),
            "run 'varve heal' first");
      });
}

}  // namespace

absl::Status CheckFlushKeepsValues(const CommitView& commit) {
  std::set<int64_t> tables;  // those that get a file which begins in the past
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDataFile, [&](const VisitedRow& file) {
    if (file.begin() <= commit.last_snapshot(CommitView::Side::kBefore)) tables.insert(file.Key(0));
    return absl::OkStatus();
  }));
  if (tables.empty()) return absl::OkStatus();
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (!IsInlinedRowsRelation(*relation) ||
        !tables.contains(ParseInlinedName(relation->name)->table_id)) {
      continue;
    }
    VARVE_RETURN_IF_ERROR(CheckNoneIsMisread(commit, *relation));
    VARVE_ASSIGN_OR_RETURN(const std::vector<StoredTree> columns,
                           StoredColumnsOf(commit, *relation));
    for (const StoredTree& column : columns) {
      VARVE_RETURN_IF_ERROR(CheckFlushedColumn(commit, *relation, column));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
