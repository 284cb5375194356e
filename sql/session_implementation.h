// The one kind of Session there is. Private to sql/.
//
//   session.cc              taking statements, and what ends them
//   session_statements.cc   running each kind
//   session_description.cc  what a statement will return, without running it
//   session_waits.cc        waiting for others that commit
//   session_attempts.cc     waiting for locks
//   session_cursors.cc      PREPARE, EXECUTE, DECLARE, FETCH
//   session_operations.cc   administrative operations
//   session_databases.cc    CREATE DATABASE, DROP DATABASE
//   session_users.cc        rights, CREATE USER, GRANT
//
// Thread-safety and ownership: as Session.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sql/ddl/definition.h"
#include "sql/limits/cancellation.h"
#include "sql/session.h"
#include "sql/session_state.h"
#include "sql/settings/clause_check.h"
#include "sql/tables/constant.h"

namespace varve::sql {

class SessionImplementation : public Session {
 public:
  SessionImplementation(std::shared_ptr<Database> database, SessionOptions options);
  ~SessionImplementation() override;

  absl::StatusOr<std::vector<StatementRef>> Parse(std::string_view text) override;
  absl::StatusOr<StatementRef> Prepare(std::string_view text,
                                       std::span<const Oid> parameter_types) override {
    return PrepareAs("", text, parameter_types);
  }
  absl::StatusOr<StatementRef> PrepareAs(std::string_view name, std::string_view text,
                                         std::span<const Oid> parameter_types) override;
  absl::StatusOr<std::unique_ptr<RunningStatement>> Execute(StatementRef statement, Row parameters,
                                                            bool is_last) override;
  absl::Status EndMessage(const absl::Status& outcome) override;
  std::unique_ptr<Wait> WaitBefore(const Statement& statement) override;
  std::unique_ptr<Wait> WaitForLock() override;
  std::unique_ptr<Wait> WaitAfter() override;
  void SetPortals(BoundPortals* portals) override { portals_ = portals; }
  bool HasCursor(std::string_view name) const override { return state_.cursors.contains(name); }
  void CloseCursor(std::string_view name) override;
  void NoteTerminate() override { state_.receipt.NoteTerminate(); }
  TransactionStatus transaction_status() const override;
  std::optional<std::string> Setting(std::string_view name) const override {
    return state_.settings.Get(name);
  }
  void EndLogin() override { state_.settings.EndLogin(); }
  void Cancel() override { state_.cancelled = true; }

 private:
  using Running = absl::StatusOr<std::unique_ptr<RunningStatement>>;

  // Forgets an earlier cancellation and sets the deadline, unless a statement starts again.
  void StartClock();
  // Starts the statement timeout for parsing, describing or executing.
  CancellationScope StartTimeout();
  // After an error only the end of the transaction block is taken.
  absl::Status CheckNotFailed(const PgQuery__Node& node) const;
  // What ends a statement: of the last one of a message, outside of a block, also its transaction.
  StatementEnd EndOf(bool is_last);

  // Where a statement runs. `tree`: for texts of the general engine an empty one.
  std::unique_ptr<StatementScope> MakeScope(StatementRef statement,
                                            std::shared_ptr<const SyntaxTree> tree, Row parameters);
  DefinitionContext DefinitionOf(const StatementScope& scope);

  Running Start(const StatementRef& statement, const PgQuery__Node& whole, Row parameters,
                bool is_last);
  Running RunLock(const PgQuery__LockStmt& lock, const StatementScope& scope, bool is_last);
  // Moves on to the state that the statement reads, and runs the parts of it that come first: its
  // locks, its changes in WITH and its operation. Returns the rest.
  absl::StatusOr<const PgQuery__Node*> RunFirstParts(const PgQuery__Node& whole,
                                                     const StatementLocking& locking,
                                                     StatementScope* scope);
  Running RunSelect(const PgQuery__SelectStmt& select, std::unique_ptr<StatementScope> scope,
                    bool is_last);
  // Runs the operation that the statement selects from, if any. Returns the rest of the statement.
  absl::StatusOr<const PgQuery__Node*> RunLakeFunction(const PgQuery__Node& statement,
                                                       StatementScope* scope);
  absl::Status CallProcedure(const PgQuery__FuncCall& procedure, const ParameterValues& parameters);
  Running Modify(const PgQuery__Node& node, std::unique_ptr<StatementScope> scope, bool is_last);
  Running RunCopy(const PgQuery__CopyStmt& copy, std::unique_ptr<StatementScope> scope,
                  bool is_last);
  // CREATE TABLE … AS, SELECT … INTO.
  Running FillTable(const PgQuery__SelectStmt& select, const PgQuery__IntoClause& into,
                    bool if_not_exists, std::unique_ptr<StatementScope> scope, bool is_last);
  Running Explain(const PgQuery__ExplainStmt& explain, std::unique_ptr<StatementScope> scope,
                  bool is_last);
  Running RunPrepared(const PgQuery__Node& node, const StatementScope& scope, bool is_last);
  Running RunCursor(const PgQuery__Node& node, std::unique_ptr<StatementScope> scope, bool is_last);
  Running Fetch(const PgQuery__FetchStmt& fetch, bool is_last);
  // An empty name means all.
  // ROLLBACK TO closes the cursors and portals that were opened after its savepoint.
  void ScopeCursorsToSavepoint(const PgQuery__TransactionStmt& done, const Statement& running);
  Running RunClose(std::string_view name, const Statement& closing, bool is_last);
  std::vector<BoundPortals::Entry> ListPortals() const;
  std::optional<BoundPortals::Entry> FindPortal(std::string_view name) const;
  // Makes it a cursor, which goes on where the portal is.
  absl::Status AdoptPortal(const BoundPortals::Entry& portal);
  std::vector<SystemCursor> DescribeCursors() const;

  // What PostgreSQL's grammar refuses and DuckDB takes.
  absl::StatusOr<StatementRef> ParseGeneral(std::string_view text);
  Running RunGeneral(const StatementRef& statement, bool is_last);

  absl::Status Describe(std::vector<Oid> types, ParsedStatement* statement);
  // 0A000: a definition has changed since it was described, so the client would misread `columns`.
  absl::Status CheckResultType(const Statement& statement, std::span<const ResultColumn> columns);

  SessionState state_;
  BoundPortals* portals_ = nullptr;  // null: there are none
  // Texts that come again and again, SELECT 1 and DISCARD ALL before all, are kept parsed.
  std::map<std::string, std::vector<StatementRef>, std::less<>> kept_;
};

}  // namespace varve::sql
