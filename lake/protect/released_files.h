// The files that a client's transaction releases: it deletes their rows and schedules them.
//
// One that another row still names, or that belongs to a clone's origin, is taken out of the queue
// before the commit. A shared file is thus scheduled with its last row, and its grace period starts
// then. This keeps the stored queue accurate; safety does not depend on it (deletion_queue.h).
//
// Thread-safety: one thread. Notes may outlive a rollback to a savepoint; they only cause look-ups.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/file_paths.h"

namespace varve {

class ReleasedFiles {
 public:
  // To be called for every row that the transaction inserts or deletes.
  void NoteInsert(const RelationSchema& relation, std::span<const Datum> row);
  absl::Status NoteDelete(const RelationSchema& relation, const RowVersion& version);

  bool empty() const { return scheduled_.empty(); }

  // Deletes the queue rows of the files that are still needed. Reads the file rows of the tables
  // that lost some; of all tables if the transaction expires snapshots.
  absl::Status UnscheduleNeeded(RowTransaction* rows) const;

 private:
  std::vector<std::pair<Datum, ScheduledPath>> scheduled_;  // id and path
  std::set<int64_t> tables_;                                // that have lost file rows
  bool expires_snapshots_ = false;
  bool erases_data_files_ = false;
};

}  // namespace varve
