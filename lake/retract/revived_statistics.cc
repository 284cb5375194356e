#include "lake/retract/revived_statistics.h"

#include <array>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "lake/definitions.h"
#include "lake/table_statistics.h"

namespace varve {
namespace {

absl::Status WidenByFormer(const ReadView& view, int64_t table_id, int64_t column_id,
                           const std::optional<Row>& former, Commit* commit) {
  const RelationRef statistics = view.relations().FindById(kTableColumnStats);
  const RelationRef columns = view.relations().FindById(kColumn);
  const std::array key = {Datum::Int64(table_id), Datum::Int64(column_id)};
  VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> now, view.Get(*statistics, key));
  VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> column, view.Get(*columns, key));
  if (!now.has_value()) {
    return absl::OkStatus();
  }
  if (!former.has_value() || !column.has_value()) {  // without a row, nothing is said of a column
    ChangeSet unknown;
    unknown.Erase(statistics, key, 0);
    return commit->Apply(unknown);
  }
  const Type type = TypeOfColumn(TextOf(*columns, column->values, "column_type"));
  VARVE_ASSIGN_OR_RETURN(const Row widened,
                         ApplyToColumnStats(table_id, column_id, now->values,
                                            {.type = type, .bounds = BoundsOfRow(type, *former)},
                                            view.relations().has_ducklake_1_1()));
  return commit->Put(statistics, widened.values());
}

}  // namespace

void RevivedStatistics::AddRetracted(const RowEdit& edit) {
  const bool is_delete = HoldsDeletes(*edit.relation);
  const std::optional<int64_t> table_id = edit.Object();
  if (!table_id.has_value() || !(is_delete || edit.before.has_value())) {
    return;
  }
  Table& table = tables_[*table_id];
  if (!is_delete && edit.after.has_value()) {
    table.rows =
        SaturatingSum(table.rows, edit.relation->dynamic ? 1 : edit.Id("record_count").value_or(0));
  }
}

void RevivedStatistics::AddHistory(const RowEdit& edit) {
  if (edit.relation->id != kTableColumnStats) {
    return;
  }
  if (const auto table = tables_.find(edit.Object().value_or(-1)); table != tables_.end()) {
    table->second.columns.try_emplace(edit.Id("column_id").value_or(-1), edit.before);
  }
}

absl::Status RevivedStatistics::Apply(const ReadView& view, Commit* commit) const {
  const RelationRef counts = view.relations().FindById(kTableStats);
  for (const auto& [table_id, table] : tables_) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> now,
                           view.Get(*counts, std::array{Datum::Int64(table_id)}));
    if (now.has_value()) {
      // One more: where the count is exact, DuckDB answers min() and max() by the bounds.
      const Row counted =
          ApplyToTableStats(table_id, now->values, {.record_count = SaturatingSum(table.rows, 1)});
      VARVE_RETURN_IF_ERROR(commit->Put(counts, counted.values()));
    }
    for (const auto& [column_id, former] : table.columns) {
      VARVE_RETURN_IF_ERROR(WidenByFormer(view, table_id, column_id, former, commit));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
