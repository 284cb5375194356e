// The deletes of a table's data files as position delete files. DuckLake's cannot be passed on:
// they have other field ids, may spell the path in another way, and may hold deletes of later
// snapshots.
//
// A data file has all its deletes in one file, which it shares with its neighbors in the partition.
// A group ends at a file whose id has a certain hash, so a delete changes only its own groups.
//
// Thread-safety: one thread. Ownership: borrows the load.
#pragma once

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "iceberg/table_step.h"

namespace varve::iceberg {

class PositionDeletes {
 public:
  using ServedFile = std::pair<const TableFile*, EntryRef>;

  // Delete files with ids below `first_unread` are known to have no deletes after the last load.
  PositionDeletes(const TableLoad* load, int64_t first_unread)
      : load_(*load), first_unread_(first_unread) {}

  // Reads the delete files that snapshots after `since` show.
  absl::Status AddEvents(const TableFile& file, SnapshotId since, EventsBySnapshot* events) const;
  // `files`: the step's data files, by id.
  absl::Status AddTo(std::span<const ServedFile> files, TableStep* step) const;

 private:
  struct Group;

  absl::StatusOr<std::span<const SnapshotId>> SnapshotsOf(const StoredFile& deletes) const;
  absl::Status AddToGroup(const TableFile& file, const Entry& served, SnapshotId at,
                          Group* group) const;
  absl::Status Finish(Group group, TableStep* step) const;

  const TableLoad& load_;
  const int64_t first_unread_;
};

}  // namespace varve::iceberg
