// A session from inside: what its parts share. Private to sql/.
//
// Thread-safety: one thread, `cancelled` excepted.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "admin/call.h"
#include "lake/commit/writer_gate.h"
#include "sql/commit_receipt.h"
#include "sql/cursor.h"
#include "sql/dml/flushed_rows.h"
#include "sql/dml/running_statement.h"
#include "sql/locks/session_locks.h"
#include "sql/names/session_names.h"
#include "sql/session.h"
#include "sql/settings/settings.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/transaction/commit_follow_ups.h"
#include "sql/transaction/session_transaction.h"

namespace varve::sql {

class KeptJoin;

// One statement of a text.
class ParsedStatement : public Statement {
 public:
  ParsedStatement(std::shared_ptr<const SyntaxTree> tree, const PgQuery__RawStmt* raw)
      : tree_(std::move(tree)), raw_(raw) {}
  // What only the general engine can read.
  explicit ParsedStatement(std::string general_text) : general_text_(std::move(general_text)) {}

  std::string_view text() const override {
    return raw_ == nullptr ? general_text_ : tree_->TextOf(*raw_);
  }
  std::span<const Oid> parameters() const override { return parameters_; }
  std::span<const ResultColumn> columns() const override {
    return returns_rows() ? std::span(*columns_) : std::span<const ResultColumn>();
  }
  bool returns_rows() const override { return columns_.has_value(); }

  const std::shared_ptr<const SyntaxTree>& tree() const { return tree_; }
  // nullptr: see general_text.
  const PgQuery__Node* node() const { return raw_ == nullptr ? nullptr : raw_->stmt; }

  void Describe(std::vector<Oid> parameters, std::optional<std::vector<ResultColumn>> columns) {
    parameters_ = std::move(parameters);
    columns_ = std::move(columns);
  }

  // Null unless it is prepared and `select` is its own node, not a rewritten one.
  std::shared_ptr<KeptJoin> KeptJoinOf(const PgQuery__SelectStmt& select) const {
    return kept_join_ != nullptr && &select == node()->select_stmt ? kept_join_ : nullptr;
  }
  // Requires: it is a SELECT.
  void KeepJoinIn(std::shared_ptr<KeptJoin> kept) { kept_join_ = std::move(kept); }

 private:
  std::shared_ptr<const SyntaxTree> tree_;
  const PgQuery__RawStmt* raw_ = nullptr;
  std::string general_text_;
  std::vector<Oid> parameters_;
  std::optional<std::vector<ResultColumn>> columns_;
  std::shared_ptr<KeptJoin> kept_join_;
};

struct SessionState {
  SessionOptions options;
  std::optional<SessionLocks> locks;  // there from the session's constructor on
  SessionNames::State names;
  Settings settings;
  TemporaryTables temporary;
  SequenceValues sequences;
  std::map<std::string, StatementRef, std::less<>> prepared;  // PREPARE
  std::map<std::string, Cursor, std::less<>> cursors;

  SessionTransaction::DataPathReads data_path_reads;
  std::unique_ptr<SessionTransaction> transaction;  // null: none
  bool is_block = false;                            // BEGIN opened it
  bool is_failed = false;
  bool is_standby = false;  // as the database was when the transaction began
  CommitRaces races;
  SessionTransaction::ClientBases lost_bases;  // between a lost race and the end of its retries
  FlushedRows flushed_rows;                    // likewise
  GatePasses gates;
  CommitReceipt receipt;
  // A turn that was waited for before the statement that takes it.
  struct TurnInHand {
    LakeRef lake;
    CommitTurn::Token turn;
  } turn_in_hand;
  CommitFollowUps::Token registration;  // of the transaction
  SessionTransaction::Written written;  // the last commit, until it was asked for
  // Temporary tables as they were when the transaction began.
  struct SavedTable {
    std::shared_ptr<TemporaryTable> table;
    std::shared_ptr<const TemporaryTable::Rows> rows;
  };
  using SavedTables = std::map<std::string, SavedTable, std::less<>>;
  SavedTables saved_temporary;
  // Only for a statement that may change them before it meets a lock.
  std::optional<SavedTables> temporary_before_attempt;
  // The session's part of each savepoint of the transaction.
  struct Savepoint {
    Settings::Savepoint settings;
    SavedTables temporary;
    size_t locks = 0;
    std::set<std::pair<std::string, absl::Time>> cursors = {};  // open then: name, time of creation
  };
  std::vector<Savepoint> savepoints;

  std::atomic<bool> cancelled = false;
  absl::Time deadline = absl::InfiniteFuture();  // statement_timeout

  explicit SessionState(SessionOptions with);

  // --- Transactions (session_transactions.cc) ---
  // Between transactions: the server may have come to write, or ceased to.
  void NoteRole();
  void Begin(const SessionTransaction::Options& how);
  SessionTransaction::Options DefaultTransaction() const;
  absl::Status Commit();
  absl::Status CommitToLakes();  // the part of Commit that can fail
  void Rollback();
  void Note(const absl::Status& error);
  // The transaction cannot go on. As in PostgreSQL, the locks since its last savepoint go at once.
  void Fail(const absl::Status& error);
  SavedTables SaveTemporary() const;
  void RestoreTemporary(const SavedTables& saved_tables);
  absl::StatusOr<std::string> RunTransactionStatement(const PgQuery__TransactionStmt& statement);
  absl::Status SetTransaction(std::span<PgQuery__Node* const> nodes);
  absl::Status SetTransactionOptions(const SessionTransaction::Options& how);

  // --- Waiting for others that commit (session_waits.cc) ---
  // The turn that was waited for before the statement, or one that is waited for now. 57014.
  absl::StatusOr<CommitTurn::Token> TakeTurn(const LakeRef& lake, absl::Duration longest);

  // --- Waiting for locks (session_attempts.cc) ---
  // Calls `work` until it has met no busy lock and no changed row, and undoes the other calls. With
  // SessionEvents::wake it returns an error instead of waiting, and is to be called again after
  // Session::WaitForLock.
  absl::Status RunAttempts(absl::FunctionRef<absl::Status()> work);

  // --- Rights and users (session_users.cc) ---
  // Takes over changed rights. 42501: the user may no longer use this database.
  absl::Status RefreshCaller();
  absl::StatusOr<admin::Context> AdminContext() const;
  // 0A000 for SET ROLE, OWNER TO and their like, if they name somebody else, and for a new name
  // that would give a table to PUBLIC.
  absl::Status CheckKeepsUser(std::string_view setting, std::string_view value) const;
  absl::Status CheckOwnership(const PgQuery__Node& statement) const;
  absl::StatusOr<std::string> RunUserStatement(const PgQuery__Node& statement,
                                               std::string_view text);
  // After a definition: a later lake must not inherit the privileges on a whole metadata schema.
  absl::Status EndGrantsOfDroppedSchemas(const PgQuery__Node& statement) const;
  absl::Status CommitWithUserEdits();

  // --- CREATE DATABASE, DROP DATABASE (session_databases.cc) ---
  // `is_alone`: no other statement is in its message.
  absl::StatusOr<std::string> RunDatabaseStatement(const PgQuery__Node& statement,
                                                   bool is_alone) const;

  // --- SET, SHOW and their like (session_settings.cc) ---
  absl::StatusOr<std::string> RunSet(const PgQuery__VariableSetStmt& set, bool is_last);
  // nullopt: to its default. `local`: until the transaction ends.
  absl::Status ChangeSetting(std::string_view name, const std::optional<std::string>& value,
                             bool local);
  absl::StatusOr<std::unique_ptr<RunningStatement>> RunShow(const PgQuery__VariableShowStmt& show,
                                                            StatementEnd end);
  std::vector<ResultColumn> DescribeShow(const PgQuery__VariableShowStmt& show) const;
  std::string Discard(const PgQuery__DiscardStmt& discard);

  absl::Status CheckCancelled() const;
  // The same error; of what was told to stop, with the reason, which it does not know.
  absl::Status WithReason(const absl::Status& error) const;
};

}  // namespace varve::sql
