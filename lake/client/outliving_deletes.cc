#include "lake/client/outliving_deletes.h"

#include <cstdint>
#include <map>
#include <set>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "catalog/row_changes.h"
#include "lake/client/row_edits.h"

namespace varve {

absl::Status EraseOutlivingDeletes(RowTransaction* rows) {
  const RowChanges::OfRelation* const snapshots = rows->row_changes().Find(kSnapshot);
  if (snapshots == nullptr || snapshots->removed.empty()) return absl::OkStatus();
  const CommitView commit(rows);
  std::map<int64_t, std::set<int64_t>> removed;  // data files by table; also updated ones
  VARVE_RETURN_IF_ERROR(commit.ForEachRemovedKey(kDataFile, [&](const VisitedRow& file) {
    removed[file.Key(0)].insert(file.Key(1));
    return absl::OkStatus();
  }));
  RowEdits edits;
  const auto note_if_outliving = [&](const VisitedRow& deletes) -> absl::Status {
    const int64_t data_file = deletes.Int("data_file_id");
    if (!removed.at(deletes.Key(0)).contains(data_file)) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(
        const bool stays,
        commit.AnyRow(CommitView::Side::kAfter, kDataFile, {deletes.Key(0), data_file},
                      VersionSet::kBoth, [](const VisitedRow&) { return true; }));
    if (!stays) edits.Erase(deletes);
    return absl::OkStatus();
  };
  for (const auto& [table, files] : removed) {
    VARVE_RETURN_IF_ERROR(commit.ForEachRow(CommitView::Side::kAfter, kDeleteFile, {table},
                                            VersionSet::kLive, note_if_outliving));
  }
  return edits.ApplyTo(rows);
}

}  // namespace varve
