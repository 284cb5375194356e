#include "lake/statistics/repeated_bounds.h"

#include <cassert>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "catalog/row_changes.h"
#include "lake/step_switch.h"
#include "relations/handle.h"

namespace varve {

bool IsRedundantUpdate(const RowTransaction& rows, const RelationSchema& relation,
                       std::span<const Datum> row) {
  if (relation.id != kTableColumnStats || rows.last_snapshot() <= rows.base().last_snapshot() ||
      IsSwitchedOff("repeated-bounds")) {
    return false;
  }
  assert(row.size() == relation.columns.num_columns());
  const RowChanges::OfRelation* const counts = rows.row_changes().Find(kTableStats);
  std::string table;
  return counts != nullptr &&
         AppendHandle(*counts->relation, row.subspan(relation.handle.front(), 1), &table).ok() &&
         counts->Removes(table, /*begin=*/0);
}

absl::Status ConflictWithAppends(RowTransaction* rows) {
  const CommitView commit(rows);
  if (commit.adds_snapshot()) return absl::OkStatus();
  std::set<int64_t> tables;
  VARVE_RETURN_IF_ERROR(commit.ForEachChange(
      kTableColumnStats, [&](const VisitedRow* before, const VisitedRow* after) {
        if (before != nullptr && after != nullptr) tables.insert(after->Key(0));
        return absl::OkStatus();
      }));
  std::map<std::string, Row> counts;  // by handle
  for (const int64_t table : tables) {
    VARVE_RETURN_IF_ERROR(commit.ForEachRow(CommitView::Side::kAfter, kTableStats, {table},
                                            VersionSet::kLive, [&](const VisitedRow& row) {
                                              counts.emplace(row.version().handle,
                                                             Row(row.values()));
                                              return absl::OkStatus();
                                            }));
  }
  for (const auto& [handle, row] : counts) {
    VARVE_RETURN_IF_ERROR(
        rows->Update(rows->directory()->FindById(kTableStats), {.handle = handle}, row.values()));
  }
  return absl::OkStatus();
}

}  // namespace varve
