// Takes a large expiry over from its client (docs/decisions/0033-large-commits.md).
//
// A client deletes snapshots, asks which tables and files no snapshot shows any more, and deletes
// their rows. If they are many, it is shown the lake as it will be after the commit, without them.
// So it commits only the snapshots, and an excision erases the rest and schedules the files.
//
// Thread-safety: any thread, while the transaction does not change. Ownership: borrows it.
#pragma once

#include <atomic>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "catalog/row_transaction.h"

namespace varve {

class LargeExpiry {
 public:
  explicit LargeExpiry(RowTransaction* rows) : rows_(*rows) {}

  // Call it before each scan. The first one of tables or files after a snapshot was deleted
  // decides.
  absl::Status NoteScan(const RelationSchema& relation, const ScanOptions& options);
  bool is_taken_over() const { return is_taken_over_; }

  // The handles of the tables that no snapshot shows. Scans leave out the other rows by themselves.
  absl::StatusOr<std::set<std::string, std::less<>>> FindExpiredTables() const;

 private:
  absl::StatusOr<bool> IsLarge() const;

  RowTransaction& rows_;
  Mutex mutex_;
  bool is_decided_ ABSL_GUARDED_BY(mutex_) = false;
  std::atomic<bool> is_taken_over_ = false;
};

}  // namespace varve
