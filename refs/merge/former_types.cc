#include "refs/merge/former_types.h"

#include <cassert>
#include <optional>
#include <set>
#include <string>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/definitions.h"
#include "lake/statistics/column_history.h"

namespace varve {
namespace {

// Before the column's first version, so that each is an earlier type and has a key of its own.
absl::Status StageTypesOf(const ColumnHistory& of_branch, const ColumnHistory& known, int64_t table,
                          RowTransaction* target) {
  std::set<std::string> types;
  for (const ColumnHistory::Version& version : known.versions) types.insert(version.type);
  const RelationRef columns = target->directory()->FindById(kColumn);
  SnapshotId next = known.versions.front().interval.begin;
  for (const ColumnHistory::Version& version : of_branch.versions) {
    if (next == 0 || !types.insert(version.type).second) continue;
    std::optional<Row> row;
    VARVE_RETURN_IF_ERROR(CommitView(target).ForEachRow(CommitView::Side::kAfter, kColumn,
                                                        {table, known.id}, VersionSet::kBoth,
                                                        [&](const VisitedRow& any) {
                                                          if (any.begin() == next)
                                                            row = Row(any.values());
                                                          return absl::OkStatus();
                                                        }));
    assert(row.has_value());
    const Datum snapshot = Datum::Int64(static_cast<int64_t>(--next));
    SetColumn(*columns, {"column_type", Datum::Bytes(version.type)}, &*row);
    SetColumn(*columns, {"begin_snapshot", snapshot}, &*row);
    SetColumn(*columns, {"end_snapshot", snapshot}, &*row);
    VARVE_RETURN_IF_ERROR(target->Insert(columns, row->values()));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status StageFormerTypes(const TableState& of_branch, int64_t table, RowTransaction* target) {
  VARVE_ASSIGN_OR_RETURN(const ColumnHistories written,
                         ReadColumnHistories(CommitView(of_branch.view.state()),
                                             CommitView::Side::kBefore, of_branch.table));
  VARVE_ASSIGN_OR_RETURN(const ColumnHistories known,
                         ReadColumnHistories(CommitView(target), CommitView::Side::kAfter, table));
  for (const auto& [id, column] : written) {
    if (column.is_live() && known.contains(id)) {
      VARVE_RETURN_IF_ERROR(StageTypesOf(column, known.at(id), table, target));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
