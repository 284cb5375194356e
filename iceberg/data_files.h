// A table's data files and their deletes as the entries of Iceberg snapshots.
//
// Thread-safety: one thread. Ownership: borrows the load and the specs.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "iceberg/buckets.h"
#include "iceberg/file_copies.h"
#include "iceberg/position_deletes.h"
#include "iceberg/table_step.h"

namespace varve::iceberg {

class DataFiles {
 public:
  // A load holds all of them in memory, ended ones too.
  static constexpr uint64_t kMaxFiles = 1'000'000;

  // Those with ids from `first_id` on. `first_unread`: see PositionDeletes.
  static absl::StatusOr<DataFiles> Read(const TableLoad* load, int64_t first_id,
                                        int64_t first_unread, Specs* specs);

  // Reads no delete file that has ended by `since`.
  absl::Status AddEvents(SnapshotId since, EventsBySnapshot* events) const;
  // Whether a merged file that the snapshot shows also has later rows.
  bool IsSpanned(SnapshotId snapshot) const;
  // The least begin of the files with ids from this one on.
  SnapshotId FirstBeginFrom(int64_t id) const;
  // Above the ids of all of them, and of their delete files.
  int64_t next_id() const;

  absl::Status AddTo(TableStep* step);
  // Adds to `appended` the step's rows in files that also have earlier ones.
  absl::Status AddMergedAppends(TableStep* step);

 private:
  DataFiles(const TableLoad* load, int64_t first_unread, Buckets buckets)
      : buckets_(std::move(buckets)), copies_(load), deletes_(load, first_unread) {}

  absl::StatusOr<EntryRef> Serve(const TableFile& file, bool is_copied,
                                 const CopiedSnapshots& snapshots, const TableStep& step);

  std::map<int64_t, TableFile> files_;
  std::map<SnapshotId, SnapshotId> spans_;  // the ends by the begins; they do not overlap
  Buckets buckets_;
  FileCopies copies_;
  PositionDeletes deletes_;
};

}  // namespace varve::iceberg
