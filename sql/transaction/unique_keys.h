// Enforces unique indexes: each row against what its transaction sees, and the commit against what
// others have committed meanwhile.
//
// Thread-safety: as the transaction. Ownership: borrows it.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "catalog/row_transaction.h"
#include "sql/locks/row_locks.h"
#include "sql/transaction/unique_index.h"

namespace varve::sql {

// The keys of one relation during one statement, which must make all its writes through Write.
// Rows are as the relation stores them. Rights hide no key.
class UniqueKeys {
 public:
  static absl::StatusOr<UniqueKeys> Of(RowTransaction* rows, const RelationRef& relation);

  // The row that has a key.
  struct Holder {
    std::string handle;  // empty: the statement has written it
    SnapshotId begin = 0;
  };
  std::vector<const UniqueIndex*> indexes() const;
  // Requires: one of indexes().
  absl::StatusOr<std::optional<Holder>> FindHolder(const UniqueIndex& index,
                                                   std::span<const Datum> row);

  // Calls `write`, which inserts `row`, in the place of `replaced` if given. Errors: those of
  // `write` and `locks`; AlreadyExists with a DuplicateKey, and the write is undone.
  absl::Status Write(std::span<const Datum> row, const RowVersion* replaced, RowLocks* locks,
                     absl::FunctionRef<absl::Status()> write);
  // Makes those who insert one of the row's keys wait for this transaction.
  absl::Status LockToDelete(const RowVersion& version, RowLocks* locks);

 private:
  struct Keys {
    UniqueIndex index;
    absl::flat_hash_map<std::string, Holder> holders;
    Csn base = 0;              // that `holders` was read at
    bool is_complete = false;  // it has every key
    size_t lookups = 0;
    // Keys that commits after the base have written, up to `rivals_until`.
    absl::flat_hash_set<std::string> rivals;
    Csn rivals_until = 0;
    std::optional<std::string> newly_locked;  // for the row at hand
  };
  absl::StatusOr<std::optional<Holder>> LookUp(Keys* keys, const std::string& key,
                                               std::span<const Datum> row);
  absl::StatusOr<bool> IsTakenSinceBase(Keys* keys, const ReadView& latest, const std::string& key,
                                        std::span<const Datum> row);
  absl::Status CheckRow(std::span<const Datum> row, const std::optional<Row>& old, RowLocks* locks);
  void UnlockNewKeys(RowLocks* locks);

  RowTransaction* rows_ = nullptr;
  std::vector<Keys> keys_;
};

// For a new index. Errors: 23505 if two rows have one key; 23502 for a NULL in a primary key.
absl::Status CheckExistingRows(const RowTransaction& rows, const UniqueIndex& index);

// Makes the commit fail if it and commits after `first_base` together violate an index.
absl::Status CheckUniqueKeysAtCommit(RowTransaction* rows, Csn first_base);

}  // namespace varve::sql
