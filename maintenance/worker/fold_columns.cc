#include "maintenance/worker/fold_columns.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "maintenance/worker/input_layout.h"
#include "maintenance/worker/row_digests.h"

namespace varve {
namespace {

const ParquetField* FindField(const std::vector<ParquetField>& fields, int64_t id) {
  const auto found = std::ranges::find(fields, id, &ParquetField::id);
  return found == fields.end() ? nullptr : &*found;
}

// The later one among equals.
const ParquetLayout& MostCommon(const std::map<int32_t, ParquetLayout>& layouts) {
  std::vector<std::pair<const ParquetLayout*, int>> counts;
  for (auto entry = layouts.rbegin(); entry != layouts.rend(); ++entry) {
    const auto found = std::ranges::find_if(counts, [&](const auto& count) {
      return std::ranges::equal(count.first->columns, entry->second.columns,
                                &ParquetField::HasShapeOf);
    });
    ++(found == counts.end() ? counts.emplace_back(&entry->second, 0) : *found).second;
  }
  return *std::ranges::max_element(counts, {}, [](auto count) { return count.second; })->first;
}

}  // namespace

std::vector<int32_t> OutputColumns::Choose(const std::map<int32_t, ParquetLayout>& layouts) {
  assert(!layouts.empty() && fields_.empty());
  fields_ = MostCommon(layouts).columns;
  std::vector<int32_t> unfit;
  for (const auto& [input, layout] : layouts) {
    if (!TryAdd(layout)) unfit.push_back(input);
  }
  return unfit;
}

bool OutputColumns::TryAdd(const ParquetLayout& input) {
  std::vector<ParquetField> further;
  for (const ParquetField& column : input.columns) {
    if (const ParquetField* const known = FindField(fields_, column.id)) {
      if (!known->HasShapeOf(column)) return false;
      continue;
    }
    const auto has_its_name = [&](const ParquetField& other) {
      return EqualsIgnoreCase(other.name, column.name);
    };
    if (std::ranges::any_of(fields_, has_its_name) || !CanFill(column)) return false;
    further.push_back(column);
  }
  for (const ParquetField& column : fields_) {
    if (FindField(input.columns, column.id) != nullptr || fillers_.contains(column.id)) continue;
    if (!CanFill(column)) return false;
  }
  fields_.insert(fields_.end(), further.begin(), further.end());
  return true;
}

bool OutputColumns::CanFill(const ParquetField& column) {
  fillers_.erase(column.id);  // of an input that did not fit
  const auto stated = std::ranges::find(job_.fillable_columns(), column.id, &proto::FoldColumn::id);
  if (stated == job_.fillable_columns().end()) return false;
  absl::StatusOr<Filler> filler = MakeFiller(column, *stated);
  if (!filler.ok()) return false;
  fillers_[column.id] = *std::move(filler);
  return true;
}

// The default is staged like an inlined row, which also shows that Parquet keeps it.
absl::StatusOr<OutputColumns::Filler> OutputColumns::MakeFiller(
    const ParquetField& column, const proto::FoldColumn& stated) const {
  const std::string type = TypeOfField(column);
  if (!stated.has_initial_default()) return Filler{.sql = StrCat("NULL::", type)};
  proto::FoldInput row;
  row.set_file(RandomUuid());
  *row.add_columns() = stated;
  row.add_inlined_rows()->add_values()->set_text(stated.initial_default());
  VARVE_ASSIGN_OR_RETURN(ParquetLayout layout, ReadInputLayout(duckdb_, row));
  VARVE_RETURN_IF_ERROR(AssignExactTypes(row.file(), &layout.columns));
  if (!layout.columns.front().HasShapeOf(column)) {
    return absl::FailedPreconditionError("the default has another type");
  }
  Filler filler{.sql = StrCat("(SELECT ", TypedColumn(layout.columns.front()), " FROM ",
                              ReadParquet({row.file()}), ")")};
  const auto take = [&](const DigestedRows& rows) {
    filler.digest = rows.digests.front();
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(DigestRows(row.file(), layout, take).status());
  return filler;
}

std::string OutputColumns::SelectList(const ParquetLayout& input) const {
  std::vector<std::string> items;
  items.reserve(fields_.size());
  for (const ParquetField& column : fields_) {
    const ParquetField* const stored = FindField(input.columns, column.id);
    items.push_back(StrCat(stored != nullptr ? TypedColumn(*stored) : fillers_.at(column.id).sql,
                           " AS ", QuoteSqlName(column.name)));
  }
  return StrJoin(items, ", ");
}

uint64_t OutputColumns::DigestOfMissing(const ParquetLayout& input) const {
  uint64_t digest = 0;
  for (const ParquetField& column : fields_) {
    if (FindField(input.columns, column.id) == nullptr) digest += fillers_.at(column.id).digest;
  }
  return digest;
}

}  // namespace varve
