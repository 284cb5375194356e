// Restoring: making an object what it was at a snapshot again, as a new snapshot. Private to
// lake/; docs/restore.md says what it means for users.
//
// The past is read from the transaction's own base, so that nothing that was committed since is
// mixed in. Rows of the past come back as new versions of the same handles, beginning with the
// transaction; what is as it was stays untouched. Only data and delete files are registered anew,
// under new ids: theirs are primary keys.
//
// With a row merger, only the rows that differ change (restore_by_rows.cc). Otherwise the table
// gets its old files, and one that also holds later rows or deletes gives way to the files and
// inlined rows that it replaced (lake/revived_files.h).
//
// Functions on a State run within RunOperation; those that fail may leave it half changed.
//
// Thread-safety: as the State, one thread at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "lake/definitions.h"
#include "lake/revived_files.h"
#include "lake/transaction_state.h"

namespace varve {

// The state to go back to.
struct RestorePoint {
  SnapshotId snapshot = 0;
  TransactionRows rows;  // without changes
  FileRevival revival;
  bool is_of_tag = false;  // the snapshot has expired, perhaps with all rows of an object
};

// Holds the snapshot until the transaction ends. Errors: those of Catalog::At; FailedPrecondition
// when the snapshot was committed after the transaction began.
absl::StatusOr<RestorePoint> OpenRestorePoint(Transaction::State* state, SnapshotId snapshot);

// The rows whose key begins with `prefix` and, if given, whose `column` has a value.
absl::StatusOr<std::vector<VersionedRow>> RowsWhere(
    const TransactionRows& rows, const RelationRef& relation, std::span<const Datum> prefix,
    const std::optional<NamedValue>& where = std::nullopt);

// What restoring did to rows.
struct Restored {
  bool came = false;  // some came back, or got other values
  bool went = false;  // some ended
  bool any() const { return came || went; }
  void Add(const Restored& other) {
    came = came || other.came;
    went = went || other.went;
  }
};

// Makes such rows of an interval relation what they were. `change` is applied to those of the past.
absl::StatusOr<Restored> RestoreRows(Transaction::State* state, const RestorePoint& past,
                                     const RelationRef& relation, std::span<const Datum> prefix,
                                     const std::optional<NamedValue>& where = std::nullopt,
                                     const std::function<void(Row*)>& change = nullptr);

struct RestoredFiles : Restored {
  // No row of the table may keep a begin before the restore: inlined rows must be renewed, too.
  bool renews_table = false;
  // Inlined rows of the snapshot that a flush has erased since, by inlined table.
  std::vector<RowsOfRelation> flushed_rows;
};

// Restores the data files, delete files and inlined deletes of a table, whose columns are restored.
// `table`: as it was. FailedPrecondition when a file cannot be had back.
absl::StatusOr<RestoredFiles> RestoreFiles(Transaction::State* state, const RestorePoint& past,
                                           const LiveObject& table);

// Ends these live data files, and registers those plain ones of the past again.
absl::StatusOr<Restored> ExchangeFiles(Transaction::State* state, const RestorePoint& past,
                                       const LiveObject& table, const std::set<int64_t>& ending,
                                       const std::set<int64_t>& returning);

struct RestoredContents {
  Restored files;
  Restored inlined;
};

// Applies a result of the transaction's row merger, whose new rows come from the past.
absl::StatusOr<RestoredContents> ApplyRowMerge(Transaction::State* state, const RestorePoint& past,
                                               const LiveObject& table, RowMergeResult rows);

// Gives a table the rows that it had, and changes no other. `is_retyped`: later files have types
// that the table no longer has. nullopt: it cannot, and nothing has changed.
// The files `replaced` end, even if the past has them.
absl::StatusOr<std::optional<RestoredContents>> RestoreByRows(Transaction::State* state,
                                                              const RestorePoint& past,
                                                              const LiveObject& table,
                                                              bool is_retyped,
                                                              const std::set<int64_t>& replaced);

// Makes the inlined rows of a table what they were.
absl::StatusOr<Restored> RestoreInlinedRows(Transaction::State* state, const RestorePoint& past,
                                            int64_t table_id);

// For the footprint: nothing that happened to the rows or files of the table meanwhile can precede.
absl::Status NoteRestoredContents(Transaction::State* state, const LiveObject& table,
                                  const RestoredContents& contents);

// Restores one table, view or macro. `then`: as it was; `schema_id`: what its schema of then has
// become. Nothing is said of its name being free.
absl::Status RestoreObject(Transaction::State* state, const RestorePoint& past,
                           const LiveObject& then, int64_t schema_id);

// AlreadyExists when another object has the name of one that was restored.
absl::Status CheckRestoredName(const Transaction::State& state, RelationId relation, int64_t id);

}  // namespace varve
