#include "lake/client/dropped_tables.h"

#include <cassert>
#include <set>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/client/row_edits.h"

namespace varve {

absl::StatusOr<std::set<int64_t>> ObjectsDroppedAt(const CommitView& commit, RelationId relation,
                                                   SnapshotId snapshot) {
  assert(relation == kTable || relation == kView);
  std::set<int64_t> ended;
  std::set<int64_t> renamed;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(relation, [&](const VisitedRow& object) {
    if (object.end() == snapshot) ended.insert(object.Key(0));
    if (object.is_live()) renamed.insert(object.Key(0));
    return absl::OkStatus();
  }));
  for (const int64_t id : renamed) ended.erase(id);
  return ended;
}

absl::Status EndLateFilesOfDrops(RowTransaction* rows) {
  const CommitView commit(rows);
  const SnapshotId drop = commit.last_snapshot(CommitView::Side::kAfter);
  VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> dropped, ObjectsDroppedAt(commit, kTable, drop));
  if (dropped.empty() || !commit.adds_snapshot()) return absl::OkStatus();
  RowEdits edits;
  std::set<int64_t> never_visible;  // data files that came with the drop
  for (const RelationId id : {kDataFile, kDeleteFile}) {
    VARVE_RETURN_IF_ERROR(commit.ForEachWritten(id, [&](const VisitedRow& file) {
      if (!file.is_live() || !dropped.contains(file.Key(0))) return absl::OkStatus();
      if (id == kDataFile && file.begin() == drop) never_visible.insert(file.Key(1));
      if (!never_visible.contains(file.Int("data_file_id"))) edits.SetEnd(file, drop);
      return absl::OkStatus();
    }));
  }
  return edits.ApplyTo(rows);
}

}  // namespace varve
