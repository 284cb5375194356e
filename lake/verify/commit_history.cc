#include "lake/verify/commit_history.h"

#include <algorithm>

#include "base/status.h"
#include "catalog/footprint.h"
#include "relations/row_reader.h"

namespace varve {

absl::StatusOr<CommitHistory> CommitHistory::Read(const ReadView& view) {
  CommitHistory history(&view);
  int64_t next = 0;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kSnapshot, {"snapshot_id", "next_file_id"},
                                   {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                     next = std::max(next, row.Int(1));
                                     history.next_file_ids_.emplace_back(
                                         static_cast<SnapshotId>(row.Int(0)), next);
                                   }));
  return history;
}

absl::StatusOr<ListedOperations> CommitHistory::Listed(SnapshotId snapshot, int64_t table) const {
  ListedOperations listed;
  const ScanOptions of_snapshot = {.rows = ScanRows::kAllVersions,
                                   .key_prefix = {Datum::Int64(static_cast<int64_t>(snapshot))}};
  VARVE_RETURN_IF_ERROR(ForEachRow(
      *view_, kSnapshotChanges, {"changes_made"}, of_snapshot, [&](const RowReader& row) {
        const absl::StatusOr<Footprint> changes = Footprint::FromChangesMade(row.Text(0));
        if (row.IsNull(0) || !changes.ok()) return;
        std::bitset<kNumOperations> operations;
        for (const Action& action : changes->actions()) {
          if (!IsCreation(action.operation) && action.id == table) {
            operations.set(static_cast<size_t>(action.operation));
          }
        }
        listed = ListedOperations(operations);
      }));
  return listed;
}

CommitHistory::Writer CommitHistory::WriterOf(int64_t file_id) const {
  const auto first =
      std::partition_point(next_file_ids_.begin(), next_file_ids_.end(),
                           [&](const auto& snapshot) { return snapshot.second <= file_id; });
  if (first == next_file_ids_.end()) return {};
  return {.earliest = first == next_file_ids_.begin() ? 0 : std::prev(first)->first + 1,
          .latest = first->first};
}

}  // namespace varve
