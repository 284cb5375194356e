// Keeps retention from hiding a conflict from a DuckLake client.
//
// A client that began at snapshot N and lost the race for N + 1 rolls back, and looks for conflicts
// in a new transaction:
//
//   ducklake_snapshot_changes WHERE snapshot_id > N      always
//   ducklake_delete_file      WHERE begin_snapshot > N   if both deleted from the same table; it
//                                                        reads the data files ended since N, too
//
// DuckLake 1.1 may apply these conditions itself. Then N is known only from its first try.
//
// It takes a missing row for "no conflict". Two rules follow:
//
// 1. A transaction that made such a scan cannot commit a snapshot if rows may have been missing,
//    whatever removed them and on whichever server. This alone is safe.
// 2. Expiry keeps the snapshot_changes rows after the base of an open or just failed transaction,
//    so that rule 1 rarely refuses one that has no conflict. A later excision removes them.
//
// Thread-safety: NoteScan and the free function from any thread, the rest from the transaction's.
// Ownership: may outlive the catalog.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/catalog_state.h"
#include "relations/relation.h"
#include "relations/scan.h"

namespace varve {

class TransactionBases;

// The history that one transaction depends on.
class ConflictHistory {
 public:
  // Holds the snapshot_changes rows after `base`.
  ConflictHistory(const Catalog* catalog, SnapshotId base);
  // Unless released, the hold lasts some seconds longer, for the client's retry.
  ~ConflictHistory();
  ConflictHistory(const ConflictHistory&) = delete;
  ConflictHistory& operator=(const ConflictHistory&) = delete;

  // The transaction has committed.
  void Release();
  // IsHeldForConflicts without this transaction's own hold.
  bool IsHeldByOthers(SnapshotId snapshot) const;

  // N for scans without a condition. Call it before any scan.
  void AssumeRetryOf(SnapshotId base) { retried_base_ = base; }
  void NoteScan(const RelationSchema& relation, const ScanOptions& options);
  // N; nullopt: the transaction has made no such scan.
  std::optional<SnapshotId> checked_since() const;
  // Rule 1, for scans of `state`. Aborted, without the words on which DuckLake retries.
  absl::Status CheckComplete(const CatalogState& state) const;

  // The data files that statements were to end or erase without finding them all. The commit guard
  // checks whether a rival has taken them. `change`: the statement's number (row_changes.h).
  void NoteFilesToRemove(uint64_t change, std::vector<int64_t> data_files);
  std::vector<int64_t> files_to_remove() const;
  void UndoFrom(uint64_t change);

 private:
  std::shared_ptr<TransactionBases> bases_;
  std::optional<SnapshotId> held_;
  std::optional<SnapshotId> retried_base_;
  std::map<uint64_t, std::vector<int64_t>> files_to_remove_;  // by change
  mutable std::mutex mutex_;                                  // of what follows
  std::optional<SnapshotId> checked_since_;                   // N
  bool checked_files_ = false;
};

// Rule 2: whether the snapshot_changes row of `snapshot` has to stay for now.
bool IsHeldForConflicts(const Catalog& catalog, SnapshotId snapshot);

}  // namespace varve
