// A transaction on finished rows: what SQL stands on.
//
// DuckLake's clients keep their catalog in a database and send it rows with ids, begins and ends of
// their own. To them a relation is a table: every version in it is a row, begin_snapshot and
// end_snapshot are columns like others, and any row may be changed or deleted. This is that table.
//
//   RowTransaction transaction(&catalog);
//   RelationRef files = transaction.FindRelation("ducklake_data_file");
//   … = transaction.Scan(files, {.rows = ScanRows::kRetainedVersions, .with_handles = true});
//   … = transaction.Delete(files, {.handle = batch.handles[i], .begin = batch.begins[i]});
//   … = transaction.Insert(files, row);
//   … = transaction.Commit();
//
// It reads the state it began at with its own changes on top (snapshot isolation). Nothing is
// written and nobody waits until Commit, which makes one commit of everything or refuses it as a
// whole. What its rows mean together is checked then, not before: a client may pass through states
// that make no sense. (lake/transaction.h has operations instead, which keep a lake right and give
// ids themselves.)
//
// Thread-safety: one thread changes a transaction; while none does, any number may scan it at once.
// A scan belongs to one thread, and shows the transaction as it was when the scan began: its rows
// may be changed while it runs. Ownership: borrows the catalog, which must outlive it; a scan must
// not outlive the transaction. Memory: that of the rows changed.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/datum.h"
#include "base/schema.h"
#include "catalog/catalog.h"
#include "catalog/duplicate_key.h"
#include "catalog/range_end.h"
#include "catalog/read_view.h"
#include "relations/relation.h"
#include "relations/relation_directory.h"
#include "relations/scan.h"

namespace varve {

struct AuditEntry;
class Commit;
class CommitView;
class ConflictHistory;
class PreparedErasure;
class Publication;
struct RelationEdits;
class RemovedVersions;
class RetainedSnapshots;
class RowChanges;

// Names a version of a row within its transaction: what a scan with_handles and with_intervals
// gives for it. Valid until the version is changed or deleted; an updated row has a new name.
struct RowVersion {
  std::string_view handle;  // with its ordinal
  SnapshotId begin = 0;     // counts only where the relation has a begin column
};

class RowTransaction {
 public:
  enum class Base : uint8_t {
    kPublished,  // the latest state
    kWritten,    // Catalog::Written: its Commit also waits for what it has read
  };
  explicit RowTransaction(Catalog* catalog, Base base = Base::kPublished);
  // Begins at the base of another transaction of the catalog.
  RowTransaction(Catalog* catalog, ReadView base);
  ~RowTransaction();
  RowTransaction(RowTransaction&&) noexcept;
  RowTransaction& operator=(RowTransaction&&) noexcept;

  // For READ COMMITTED, before a statement: goes on to the latest state; its own changes stay. What
  // it changed so far must still be as it was then. Errors: Aborted (a relation it changed is
  // another one by now).
  absl::Status Refresh();

  // The state it reads, without its own changes.
  const ReadView& base() const;
  // Whether there is anything to commit.
  bool has_changes() const;
  // The names of the relations whose rows it has changed.
  std::vector<std::string> ChangedRelations() const;
  // What it would commit.
  const RowChanges& row_changes() const;
  const RelationEdits& relation_edits() const;
  // A cache for those who read all that it has removed; not for scans on other threads.
  RemovedVersions& removed_versions() const;
  // What its scans tell of the client's conflict check.
  const ConflictHistory& history() const;
  // The client's last transaction, which began at `base`, has lost the race for a snapshot id.
  void AssumeRetryOf(SnapshotId base);
  // A statement was to end or erase these data files, and did not find them all.
  void NoteFilesToRemove(std::vector<int64_t> data_files);
  // The last snapshot, its own included; nullopt: there is no lake yet, or none any more.
  std::optional<SnapshotId> last_snapshot() const;

  // --- Relations ---

  // The relations as the transaction has them. Another pointer than before if and only if something
  // may have changed: what was made of it (answers of pg_catalog) can be kept by it. Relations that
  // are `absent` are not there for SQL; nor are `absent_columns`, though rows have a place for
  // them.
  const std::shared_ptr<const RelationDirectory>& directory() const;
  // By full name, in any case of letters; nullptr: there is none, or it is absent.
  RelationRef FindRelation(std::string_view name) const;

  // Makes a relation and returns it. One of DuckLake's, by its name, becomes what entities.proto
  // says, as far as `columns` go: others are absent, or extra columns at its end; its key is
  // DuckLake's, whatever `primary_key` (names of columns) says. Any other is dynamic. Errors:
  // AlreadyExists, InvalidArgument (a column of one of DuckLake's with another type, one missing
  // that a row cannot do without).
  absl::StatusOr<RelationRef> CreateRelation(std::string name, std::vector<ColumnSchema> columns,
                                             const std::vector<std::string>& primary_key);
  // Drops one with its rows. One of DuckLake's can only go with the whole lake, at the latest when
  // the transaction commits: FailedPrecondition then. NotFound.
  absl::Status DropRelation(const RelationRef& relation);
  // Drops everything: DROP SCHEMA … CASCADE. The next lake may be made in the same transaction.
  absl::Status DropAllRelations();
  // Deletes all rows of a relation. NotFound.
  absl::Status Truncate(const RelationRef& relation);

  // ALTER TABLE. Each returns the relation as it is from now on, which later calls are to be given.
  // Errors: NotFound, AlreadyExists (the name is taken), FailedPrecondition (DuckLake's relations
  // keep their names, the names of their columns, and the columns that versions and keys are made
  // of).
  //
  // A new column is NULL in the rows there are. One that a DuckLake relation lacks, because its
  // catalog is older, takes its proper place.
  absl::StatusOr<RelationRef> AddColumn(const RelationRef& relation, ColumnSchema column);
  absl::StatusOr<RelationRef> DropColumn(const RelationRef& relation, std::string_view column);
  absl::StatusOr<RelationRef> RenameColumn(const RelationRef& relation, std::string_view column,
                                           std::string new_name);
  // Whether a column may be NULL; of dynamic relations only. InvalidArgument: a row has a NULL
  // there.
  absl::StatusOr<RelationRef> SetNullable(const RelationRef& relation, std::string_view column,
                                          bool nullable);
  absl::StatusOr<RelationRef> RenameRelation(const RelationRef& relation, std::string new_name);

  // --- Rows ---

  // Rows as ReadView::Scan gives them, with the transaction's own changes. Of a relation that it
  // has not changed the view's scan itself: every path is open, and as fast.
  //
  // kRetainedVersions is PostgreSQL's table: every version there is. kVisible: what is visible at
  // `at`, by default at last_snapshot(); of child relations the rows whose parents are. Errors:
  // those of ReadView::Scan; NotFound for an `at` that is not retained (the message names the
  // nearest ones) and not the transaction's own.
  absl::StatusOr<std::unique_ptr<RowScan>> Scan(const RelationRef& relation, ScanOptions options,
                                                std::optional<SnapshotId> at = std::nullopt) const;
  // The same in parts that threads can read at the same time, `most` at most, one after the other
  // in key order. One: there is little to read, a limit or an order is asked for, or the
  // transaction has changed rows that count. Whatever it does later does not touch them.
  absl::StatusOr<std::vector<std::unique_ptr<RowScan>>> ScanInParts(const RelationRef& relation,
                                                                    ScanOptions options,
                                                                    std::optional<SnapshotId> at,
                                                                    size_t most) const;

  // The snapshots that the base retains, less those that the transaction has deleted.
  absl::StatusOr<std::shared_ptr<const RetainedSnapshots>> RetainedAfterCommit() const;
  // From now on kRetainedVersions goes by those, as it will after the commit. Any thread may call.
  void HideExpiredRows();

  // One version, whole: a value for every column. nullopt: this transaction has changed or deleted
  // it before, or it was never there.
  absl::StatusOr<std::optional<Row>> Read(const RelationRef& relation,
                                          const RowVersion& version) const;
  // A version as the base has it, whatever the transaction did to it.
  absl::StatusOr<std::optional<Row>> ReadBase(const RelationRef& relation,
                                              const RowVersion& version) const;

  // Adds a row: a value for every column of the relation, NULL for absent ones. Errors:
  // AlreadyExists with a DuplicateKey; those of EncodeRow (a NULL or a type that cannot be there).
  absl::Status Insert(const RelationRef& relation, std::span<const Datum> row);
  // Makes another row of a version: any column may differ, keys, begin and end too. Errors: those
  // of Insert; NotFound: this transaction has changed or deleted the version before. (A statement
  // that meets a row twice changes it once.)
  absl::Status Update(const RelationRef& relation, const RowVersion& version,
                      std::span<const Datum> row);
  // NotFound as for Update.
  absl::Status Delete(const RelationRef& relation, const RowVersion& version);
  // Deletes its versions. Requires: it is valid for the base, and the transaction's changes
  // of the relation are none, or equal to it.
  absl::Status Erase(const RelationRef& relation, PreparedErasure erasure);
  // Does ahead what a commit that removes so many versions needs of the row store.
  absl::Status PrepareToRemove(size_t versions) const;

  // --- Ranges (range_end.h) ---

  // Ends the live data files or delete files of tables that it has dropped in its snapshot `end`,
  // and returns their number. nullopt: nothing was done, since that does not hold, or they are
  // fewer than `least`. Its own scans show the change only after ExpandRangeEnds.
  absl::StatusOr<std::optional<uint64_t>> EndFilesAsRange(RelationId files,
                                                          const std::set<int64_t>& tables,
                                                          SnapshotId end, uint64_t least);
  // Replaces those of the relation by changes of single rows.
  absl::Status ExpandRangeEnds(RelationId relation);
  // The same where it has taken the drop back, or added files to the table. Call it before judging
  // what it would commit.
  absl::Status ExpandUnlessOnlyDropped();
  // The ranges that its commit would leave as DeferredWork::kDrops.
  RangeEnds range_ends() const;

  // --- Savepoints ---

  // Marks the transaction as it is now. Costs nothing, and need not be given back.
  uint64_t Savepoint() const;
  // Undoes every change since. `savepoint` stays valid, later ones do not.
  void RollbackTo(uint64_t savepoint);

  // --- The end ---

  struct Result {
    Csn csn = 0;                    // of the commit; that of the base if there was nothing to do
    SnapshotId last_snapshot = 0;   // with the commit
    uint64_t overlapping_rows = 0;  // versions kept beside one of the same key and time
  };
  // Rows that it changes, and that stand behind others of their key, get the first place there when
  // that is free (VersionGroup::CloseGaps): for mending a catalog.
  void CloseGaps();

  // Entries for the audit log, written with the commit if there are changes.
  void SetAudit(std::vector<AuditEntry> entries);

  // Commit calls `check` under the commit lock, possibly on another thread, once its rows are known
  // to apply. The view includes every earlier commit, published or not. An error fails the commit.
  using CommitCheck = std::function<absl::Status(const CommitView& commit)>;
  void AddCommitCheck(CommitCheck check);

  // The same for a step that writes more with the commit. It runs after the checks, in a commit
  // that leads its group, and also if the transaction has no changes.
  void AddCommitStep(std::function<absl::Status(varve::Commit& commit)> step);

  // Replaces Commit where the caller removes the whole catalog: row transactions can no longer
  // commit to it. Aborted: it has a relation or a row that this transaction has not dropped.
  absl::Status SealCatalog();
  // Undoes a successful SealCatalog, when the catalog could not be removed.
  void UnsealCatalog();

  // Commits all changes as one; when it returns OK they are durable and visible. In any case the
  // transaction has ended: what remains is to destroy it. Errors:
  //   Aborted             a version it changed or deleted was changed since, a relation it dropped,
  //                       truncated or altered was written to since, or another transaction
  //                       did what stands in the way ("could not serialize access due to concurrent
  //                       update": SQLSTATE 40001)
  //   AlreadyExists       a key it inserted was taken meanwhile, with a DuplicateKey
  //   FailedPrecondition  a begin or end above the next snapshot, or above the one that the
  //                       transaction adds; the last snapshot or one that is pinned is deleted;
  //                       the catalog is open read-only
  // `on_written`, `publication`: see CommitRequest.
  absl::StatusOr<Result> Commit(std::function<void()> on_written = nullptr,
                                Publication* publication = nullptr);

  struct State;  // for the parts of this class

 private:
  std::unique_ptr<State> state_;
};

}  // namespace varve
