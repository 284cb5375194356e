// The transaction a session is in: one row transaction for each lake it touches, and its own
// temporary tables.
//
// Thread-safety: none. Ownership: shares the lakes; tables made from it keep what they read.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "catalog/commit_queue.h"
#include "lake/client/client_kind.h"
#include "lake/files/relocations.h"
#include "lake/guard/guard_mode.h"
#include "sql/transaction/authority.h"
#include "sql/transaction/database.h"
#include "sql/transaction/early_reads.h"
#include "sql/transaction/exported_snapshot.h"
#include "sql/transaction/lake_table.h"

namespace varve {
class ClientFileChecks;
}

namespace varve::sql {

enum class Isolation : uint8_t { kReadCommitted, kRepeatableRead, kSerializable };

// As in PostgreSQL, "read uncommitted" reads what is committed.
inline Isolation IsolationNamed(std::string_view level) {
  if (level == "serializable") return Isolation::kSerializable;
  return level.starts_with("read ") ? Isolation::kReadCommitted : Isolation::kRepeatableRead;
}
inline std::string NameOfIsolation(Isolation level) {
  if (level == Isolation::kSerializable) return "serializable";
  return level == Isolation::kReadCommitted ? "read committed" : "repeatable read";
}

class SessionTransaction {
 public:
  // By schema, the snapshot at which the client began its work.
  using ClientBases = std::map<std::string, SnapshotId, std::less<>>;
  // By schema.
  using DataPathReads = std::map<std::string, DataPathKnowledge, std::less<>>;

  struct Options {
    Isolation isolation = Isolation::kReadCommitted;
    bool read_only = false;
    // Others commit as well, and it would find the number of its snapshot taken: it waits for its
    // turn before it reads, and has it for so long before it writes. Zero: it takes it then.
    absl::Duration reading_turn;
    bool is_retry = false;  // the transaction before has lost its race
    bool is_duckdb = false;
    TakeCommitTurn take_turn = nullptr;
    std::function<void(std::string_view message)> warn = nullptr;
    SessionLocks* locks = nullptr;  // outlives the transaction; null: it takes none
    ClientBases retried;            // of the transaction before, if that lost a race for a snapshot
    // These three are as in SessionOptions.
    std::string worker_program;
    bool writes_delete_files = false;
    bool is_remote = false;
    DataPathReads* data_path_reads = nullptr;  // outlives the transaction; may be null
  };
  SessionTransaction(std::shared_ptr<Database> database, const Options& options);

  // Microseconds since 1970: now().
  int64_t start_time() const { return start_time_; }
  const Options& options() const { return options_; }
  // SET TRANSACTION. 25001 once something was read, for what cannot be changed then.
  absl::Status SetOptions(const Options& options);

  // Whose rights apply from now on; null: all is allowed. Returns whether it may have read
  // something that is now hidden.
  bool SetCaller(CallerRef caller);
  void SetGuard(GuardMode mode) { guard_ = mode; }
  void SetClient(ClientKind client) { client_ = client; }
  // Whether a restore of a dump commits it (dump_session.h).
  void SetRestoring(bool is_restoring) { is_restoring_ = is_restoring; }
  // Changes of users, which the session stores after Commit.
  const std::vector<UserEdit>& user_edits() const { return user_edits_; }
  void AddUserEdit(UserEdit edit) { user_edits_.push_back(std::move(edit)); }

  // Before a statement finds any table. Waits if it may not see what the transaction has read
  // early. `statement`: as in early_reads.h.
  absl::Status Admit(const PgQuery__Node* statement, bool is_in_block);
  // Whether the statement would begin a commit that the client has prepared outside the
  // transaction. It takes the turn before its state is fixed, so that it can lose only by a
  // duplicate id, after which such clients retry, and not by a concurrent update, after which they
  // give up.
  bool BeginsPreparedCommit(const PgQuery__Node* statement) const;
  // Before each statement: at READ COMMITTED it reads what is committed by now.
  absl::Status BeginStatement();
  // The same for a statement that only locks: it does not fix the state of a REPEATABLE READ
  // transaction.
  absl::Status Refresh();
  bool has_begun() const { return has_begun_; }

  // pg_export_snapshot: the id is valid until it ends.
  absl::StatusOr<std::string> ExportSnapshot();
  // SET TRANSACTION SNAPSHOT. Errors: 25001, 0A000, and those of FindExportedSnapshot.
  absl::Status ImportSnapshot(std::string_view id);

  // A savepoint of the session's own, for a statement that starts again.
  void MarkAttempt() { attempt_ = Mark(""); }
  void UndoAttempt() { Restore(attempt_); }

  // The transaction in a lake, begun when it is first asked for. nullptr: no such schema.
  absl::StatusOr<LakeTransactionRef> InLake(std::string_view schema);
  // Those it is in so far.
  const std::map<std::string, LakeTransactionRef, std::less<>>& lakes() const { return lakes_; }
  // For the retry after a lost race.
  ClientBases client_bases() const;

  bool has_changes() const;

  // CREATE SCHEMA and DROP SCHEMA … CASCADE. A new schema is there for everybody at once, and goes
  // again if the transaction fails, unless others have created tables in it; a dropped one goes
  // when it commits. A second creator waits until the transaction of the first has ended.
  absl::Status CreateSchema(std::string_view schema);
  absl::Status DropSchema(std::string_view schema);

  void AddSavepoint(std::string name);
  size_t num_savepoints() const { return savepoints_.size(); }
  // 3B001: there is none of that name.
  absl::Status RollbackTo(std::string_view name);
  absl::Status Release(std::string_view name);

  // Ends it. Errors: those of RowTransaction::Commit, as SQL says them. 0A000: it wrote in more
  // than one lake, whose commits cannot be one. A restore may also fill schemas that it has
  // created, because Rollback removes those. After an error, call Rollback.
  // Given `wake` (SessionEvents), it does not wait for the disk, unless its locks must outlast
  // that.
  absl::Status Commit(const std::function<void()>& wake);
  void Rollback();
  // This is the part of Rollback that others can see. It must precede the release of the locks.
  void RemoveCreatedSchemas();

  // A commit that is written. It keeps its lake open, whose queue it waits in.
  using Written = std::shared_ptr<Publication>;
  // What Commit has not waited for, if anything.
  Written TakeWritten() { return std::exchange(written_, {}); }

 private:
  struct Savepoint {
    std::string name;
    std::map<std::string, uint64_t, std::less<>> lakes;  // by schema
    std::vector<std::string> dropped_schemas;
    size_t num_user_edits = 0;
    size_t num_created_schemas = 0;
  };
  Savepoint Mark(std::string name) const;
  void Restore(const Savepoint& savepoint);
  std::vector<Savepoint>::iterator FindSavepoint(std::string_view name);
  void NoteReads(const PgQuery__Node* statement);
  absl::Status AdmitNewLake(const LakeTransaction& lake) const;
  // Runs the commit pipeline on the changes in a lake.
  absl::Status PrepareToCommit(LakeTransaction* lake, ClientFileChecks* files = nullptr) const;
  // Of a schema that it has created, ahead of the commit that decides.
  absl::Status CommitEarly(LakeTransaction* lake);
  // nullptr: the imported snapshot has no such schema.
  absl::StatusOr<LakeTransactionRef> BeginIn(std::string_view schema);
  // Sets `unread_` to the lakes that it is not in, but for `except`, as they are during `read`.
  absl::Status FixUnreadLakes(std::string_view except, absl::FunctionRef<absl::Status()> read);
  // Gives the lake a read set if the isolation level needs one.
  void TrackReads(LakeTransaction* lake) const;
  // Removes the schemas in `sealed_`.
  absl::Status RemoveSealed();

  std::shared_ptr<Database> database_;
  Options options_;
  CallerRef caller_;
  GuardMode guard_ = GuardMode::kOff;
  ClientKind client_ = ClientKind::kUnknown;
  std::vector<UserEdit> user_edits_;
  int64_t start_time_;
  std::map<std::string, LakeTransactionRef, std::less<>> lakes_;
  std::vector<Savepoint> savepoints_;
  Savepoint attempt_;
  std::vector<std::string> created_schemas_;
  std::vector<std::string> filled_schemas_;  // by CommitEarly
  std::vector<std::shared_ptr<const ExportedSnapshot>> exported_;
  std::optional<ExportedSnapshot> imported_;
  // Above READ COMMITTED, all schemas have one snapshot. nullopt: it has read none yet.
  std::optional<ExportedSnapshot> unread_;
  bool is_restoring_ = false;
  bool is_prepared_commit_ = false;
  std::vector<LakeTransactionRef> sealed_;  // schemas about to be removed
  std::optional<EarlyReads> early_reads_;   // while its base may not be durable
  // The relations that it has read, as long as that was only by COPY, as DuckDB does.
  std::optional<std::set<std::string>> copied_out_{std::in_place};
  Written written_;
  bool has_begun_ = false;
};

}  // namespace varve::sql
