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

using Columns = std::vector<ParquetField>;

// The later one among equals.
const Columns& MostCommon(const std::map<int32_t, Columns>& inputs) {
  std::vector<std::pair<const Columns*, int>> counts;
  for (auto entry = inputs.rbegin(); entry != inputs.rend(); ++entry) {
    const auto found = std::ranges::find_if(counts, [&](const auto& count) {
      return std::ranges::equal(*count.first, entry->second, &ParquetField::HasShapeOf);
    });
    ++(found == counts.end() ? counts.emplace_back(&entry->second, 0) : *found).second;
  }
  return *std::ranges::max_element(counts, {}, [](auto count) { return count.second; })->first;
}

}  // namespace

absl::Status OutputColumns::ReadPathColumns(int32_t input) {
  for (const proto::FoldColumn& column : job_.inputs(input).path_columns()) {
    if (std::ranges::count(job_.only_columns(), column.id()) == 0 && !job_.only_columns().empty()) {
      continue;
    }
    const std::string key = column.SerializeAsString();
    if (!path_values_.contains(key)) {
      VARVE_ASSIGN_OR_RETURN(Filler filler, StageValue(column));
      path_values_[key] = std::move(filler);
    }
    path_columns_[input][column.id()] = &path_values_[key];
  }
  return absl::OkStatus();
}

std::vector<int32_t> OutputColumns::Choose(const std::map<int32_t, ParquetLayout>& layouts) {
  assert(!layouts.empty() && fields_.empty());
  std::map<int32_t, Columns> inputs;
  for (const auto& [input, layout] : layouts) {
    inputs[input] = layout.columns;
    for (const auto& [id, filler] : path_columns_[input]) inputs[input].push_back(filler->field);
  }
  fields_ = MostCommon(inputs);
  if (fields_.empty()) AddAnyFillable();
  std::vector<int32_t> unfit;
  for (const auto& [input, columns] : inputs) {
    if (!TryAdd(columns)) unfit.push_back(input);
  }
  return unfit;
}

void OutputColumns::AddAnyFillable() {
  for (const proto::FoldColumn& column : job_.fillable_columns()) {
    absl::StatusOr<Filler> filler = StageValue(column);
    if (!filler.ok()) continue;
    fields_.push_back(filler->field);
    fillers_[column.id()] = *std::move(filler);
    return;
  }
}

bool OutputColumns::TryAdd(const std::vector<ParquetField>& input) {
  std::vector<ParquetField> further;
  for (const ParquetField& column : input) {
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
    if (FindField(input, column.id) != nullptr || fillers_.contains(column.id)) continue;
    if (!CanFill(column)) return false;
  }
  fields_.insert(fields_.end(), further.begin(), further.end());
  return true;
}

bool OutputColumns::CanFill(const ParquetField& column) {
  fillers_.erase(column.id);  // of an input that did not fit
  const auto stated = std::ranges::find(job_.fillable_columns(), column.id, &proto::FoldColumn::id);
  if (stated == job_.fillable_columns().end()) return false;
  absl::StatusOr<Filler> filler =
      stated->has_initial_default()
          ? StageValue(*stated)
          : Filler{.field = column, .sql = StrCat("NULL::", TypeOfField(column))};
  if (!filler.ok() || !filler->field.HasShapeOf(column)) return false;
  fillers_[column.id] = *std::move(filler);
  return true;
}

// Like an inlined row, which also shows that Parquet keeps it.
absl::StatusOr<OutputColumns::Filler> OutputColumns::StageValue(
    const proto::FoldColumn& stated) const {
  proto::FoldInput row;
  row.set_file(RandomUuid());
  *row.add_columns() = stated;
  proto::FoldValue& value = *row.add_inlined_rows()->add_values();
  if (stated.has_initial_default()) value.set_text(stated.initial_default());
  VARVE_ASSIGN_OR_RETURN(ParquetLayout layout, ReadInputLayout(duckdb_, row));
  VARVE_RETURN_IF_ERROR(AssignExactTypes(row.file(), &layout.columns));
  Filler filler{.field = layout.columns.front(),
                .sql = StrCat("(SELECT ", TypedColumn(layout.columns.front()), " FROM ",
                              ReadParquet({row.file()}), ")")};
  const auto take = [&](const DigestedRows& rows) {
    filler.digest = rows.digests.front();
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(DigestRows(row.file(), layout, take).status());
  return filler;
}

const OutputColumns::Filler& OutputColumns::FillerOf(int32_t input, int64_t column) const {
  const std::map<int64_t, const Filler*>& in_path = path_columns_.at(input);
  return in_path.contains(column) ? *in_path.at(column) : fillers_.at(column);
}

std::string OutputColumns::SelectList(int32_t input, const ParquetLayout& layout) const {
  std::vector<std::string> items;
  items.reserve(fields_.size());
  for (const ParquetField& column : fields_) {
    const ParquetField* const stored = FindField(layout.columns, column.id);
    items.push_back(
        StrCat(stored != nullptr ? TypedColumn(*stored) : FillerOf(input, column.id).sql, " AS ",
               QuoteSqlName(column.name)));
  }
  return StrJoin(items, ", ");
}

uint64_t OutputColumns::DigestOfMissing(int32_t input, const ParquetLayout& layout) const {
  uint64_t digest = 0;
  for (const ParquetField& column : fields_) {
    if (FindField(layout.columns, column.id) == nullptr)
      digest += FillerOf(input, column.id).digest;
  }
  return digest;
}

}  // namespace varve
