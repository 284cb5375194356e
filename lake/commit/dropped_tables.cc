#include "lake/commit/dropped_tables.h"

#include <set>
#include <string>
#include <vector>

#include "base/status.h"
#include "catalog/commit_view.h"

namespace varve {
namespace {

absl::StatusOr<std::set<int64_t>> TablesDroppedAt(const CommitView& commit, SnapshotId snapshot) {
  std::set<int64_t> ended;
  std::set<int64_t> renamed;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kTable, [&](const VisitedRow& table) {
    if (table.end() == snapshot) ended.insert(table.Key(0));
    if (table.is_live()) renamed.insert(table.Key(0));
    return absl::OkStatus();
  }));
  for (const int64_t table : renamed) ended.erase(table);
  return ended;
}

}  // namespace

absl::Status EndLateFilesOfDrops(RowTransaction* rows) {
  const CommitView commit(rows);
  const SnapshotId drop = commit.last_snapshot(CommitView::Side::kAfter);
  VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> dropped, TablesDroppedAt(commit, drop));
  if (dropped.empty() || !commit.adds_snapshot()) return absl::OkStatus();
  struct LateFile {
    std::string handle;
    SnapshotId begin = 0;
    Row row;
  };
  std::set<int64_t> never_visible;  // data files that came with the drop
  for (const RelationId id : {kDataFile, kDeleteFile}) {
    std::vector<LateFile> files;
    VARVE_RETURN_IF_ERROR(commit.ForEachWritten(id, [&](const VisitedRow& file) {
      if (!file.is_live() || !dropped.contains(file.Key(0))) return absl::OkStatus();
      if (id == kDataFile && file.begin() == drop) never_visible.insert(file.Key(1));
      if (!never_visible.contains(file.Int("data_file_id"))) {
        files.push_back({std::string(file.version().handle), file.begin(), Row(file.values())});
      }
      return absl::OkStatus();
    }));
    const RelationRef relation = rows->directory()->FindById(id);
    for (LateFile& file : files) {
      file.row.Set(*relation->end_column, Datum::Int64(static_cast<int64_t>(drop)));
      VARVE_RETURN_IF_ERROR(rows->Update(relation, {file.handle, file.begin}, file.row.values()));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
