// The row locks of a transaction in one lake.
//
// A row is known by its primary key, or without one by its version. Once it is locked, it is
// compared with the latest state that is written. If somebody has changed it since the
// transaction's base, a READ COMMITTED statement starts again, and others fail with 40001.
//
// Commits are validated with or without these locks: native writers take none.
//
// Thread-safety: none. Ownership: borrows the catalog, the transaction and the session's locks.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "catalog/row_transaction.h"
#include "sql/locks/session_locks.h"

namespace varve::sql {

class RowLocks {
 public:
  RowLocks(Catalog* catalog, std::string_view schema, const RowTransaction* rows);
  ~RowLocks();

  // Until this is called, nothing is locked. Nor is ever a row of `exempt_table`.
  void Enable(SessionLocks* locks, std::string_view exempt_table);

  // All of these may return the errors of SessionLocks::Take, and 40001.

  // SELECT ... FOR UPDATE and its relatives. false: the row is to be skipped. Errors: 55P03.
  absl::StatusOr<bool> Lock(const RelationRef& relation, const RowVersion& version, LockModes mode,
                            IfLocked if_locked);
  absl::Status LockToDelete(const RelationRef& relation, const RowVersion& version);
  // These call `write`, which makes the change in the transaction, and return its error. `row` is
  // as the relation stores it. AlreadyExists also if the key was taken since the base.
  using Write = absl::FunctionRef<absl::Status()>;
  absl::Status Insert(const RelationRef& relation, std::span<const Datum> row, Write write);
  absl::Status Update(const RelationRef& relation, const RowVersion& version,
                      std::span<const Datum> row, Write write);

  // INSERT ... ON CONFLICT calls this before Insert. After a failed COMMIT, DuckLake inserts that
  // commit's key into ducklake_snapshot_changes in this way, and deletes its files if the key is
  // free. So the call succeeds only when each commit with the key is visible or can never be.
  absl::Status AwaitSnapshotOutcome(const RelationRef& relation, std::span<const Datum> row);

  // --- For unique indexes, within `write` or after LockToDelete ---

  // Locks a key that is being added or removed. false: it was locked before, or need not be.
  absl::StatusOr<bool> LockIndexKey(const RelationSchema& relation, int64_t index,
                                    std::string_view key);
  void UnlockIndexKey(const RelationSchema& relation, int64_t index, std::string_view key);
  // The latest state that is written, valid until the next call; null: that is the base.
  const ReadView* WrittenSinceBase();
  // The error for a key that is taken in that state but not in the base.
  absl::Status LoseKey(absl::Status violation);

  // For ON CONFLICT, after Insert found its key taken: 40001 if the transaction cannot see by what.
  absl::Status CheckConflictIsVisible() const;

 private:
  struct Latest;
  enum class Change : uint8_t { kNone, kUpdated, kDeleted };

  // Whether other transactions can meet this one's rows of the relation.
  bool IsShared(const RelationSchema& relation) const;
  LockRequest RequestFor(const RelationSchema& relation, uint64_t row, LockModes modes) const;
  // Null: nothing was written since the base.
  Latest* FindLatest();
  absl::StatusOr<Change> ChangeOf(const RelationRef& relation, const RowVersion& version);
  absl::Status CheckRowIsCurrent(const RelationRef& relation, const RowVersion& version,
                                 LockModes modes);
  // `written`: how the base took the key.
  absl::Status CheckKeyIsCurrent(const RelationRef& relation, const absl::Status& written);

  Catalog& catalog_;
  const std::string_view schema_;
  const RowTransaction& rows_;
  SessionLocks* locks_ = nullptr;
  std::string_view exempt_table_;
  std::unique_ptr<Latest> latest_;
  std::string handle_;  // of the row at hand
  size_t checked_writes_ = 0;
  bool is_conflict_invisible_ = false;
};

}  // namespace varve::sql
