#include "sql/session.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/query/parameter_types.h"
#include "sql/session_implementation.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/lake_deletion.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

constexpr size_t kKeptTexts = 256;
constexpr size_t kLongestKeptText = 16'384;

const ParsedStatement& Parsed(const Statement& statement) {
  return static_cast<const ParsedStatement&>(statement);
}

// A DuckLake commit is a batch of statements that never comes again. To keep its large tree would
// make each commit touch new memory.
bool IsWorthKeeping(std::string_view text, const SyntaxTree& tree) {
  const auto inserts = [](const PgQuery__RawStmt* raw) {
    return raw->stmt->node_case == PG_QUERY__NODE__NODE_INSERT_STMT;
  };
  return text.size() <= kLongestKeptText &&
         (tree.statements().size() == 1 || std::ranges::none_of(tree.statements(), inserts));
}

absl::Status TransactionIsAborted() {
  return MakeError(sqlstate::kInFailedSqlTransaction,
                   "current transaction is aborted, commands ignored until end of transaction "
                   "block");
}

// Whether the error comes from a limit, a privilege or a parameter, and so says nothing about the
// dialect.
bool IsRefusal(const absl::Status& error) {
  const std::string state = SqlErrorOf(error).state;
  return state == sqlstate::kStatementTooComplex || state == sqlstate::kOutOfMemory ||
         state == sqlstate::kUndefinedParameter || state == sqlstate::kQueryCanceled ||
         state == sqlstate::kInsufficientPrivilege;
}

// Whether the text begins as queries of DuckDB do.
bool MayBeGeneral(std::string_view text) {
  const SqlToken first = SqlLexer(text).Next();
  constexpr std::string_view kWords[] = {"from",     "summarize", "select", "with",
                                         "describe", "pivot",     "unpivot"};
  return std::any_of(std::begin(kWords), std::end(kWords),
                     [&](std::string_view word) { return first.IsWord(word); });
}

}  // namespace

absl::StatusOr<std::unique_ptr<Session>> Session::Open(std::shared_ptr<Database> database,
                                                       SessionOptions options) {
  return std::make_unique<SessionImplementation>(std::move(database), std::move(options));
}

SessionImplementation::SessionImplementation(std::shared_ptr<Database> database,
                                             SessionOptions options)
    : state_(std::move(options)) {
  const auto warn = [this](std::string_view message) {
    if (state_.options.events.notice) state_.options.events.notice("WARNING", "01000", message);
  };
  state_.locks.emplace(database->locks(),
                       SessionLocks::Options{.pid = state_.options.backend_pid,
                                             .wake = state_.options.events.wake,
                                             .warn = warn,
                                             .idle_until_stalled = CommitTurn::kLongestTurn});
  state_.names = {.database = std::move(database),
                  .settings = &state_.settings,
                  .temporary = &state_.temporary,
                  .sequences = &state_.sequences,
                  .locks = &*state_.locks,
                  .user = state_.options.user,
                  .database_name = state_.options.database,
                  .backend_pid = state_.options.backend_pid,
                  .authority = state_.options.authority,
                  .cursors = [this] { return DescribeCursors(); }};
  state_.settings.SetDefault("session_authorization", state_.options.user);
  state_.settings.SetDefault("application_name", state_.options.application_name);
  state_.settings.SetDefault("varve.guard", std::string(GuardModeName(state_.options.guard)));
  for (const auto& [setting, limit] : state_.options.timeout_limits) {
    if (limit > absl::ZeroDuration()) state_.settings.SetLimit(setting, limit, warn);
  }
  state_.NoteRole();
  state_.RefreshCaller().IgnoreError();  // the first statement reports it
  state_.races = state_.names.database->lost_races().Of(state_.options.client);
}

SessionImplementation::~SessionImplementation() {
  if (state_.transaction != nullptr) state_.Rollback();
  state_.receipt.NoteSessionEnd(*state_.names.database);
  state_.names.database->lost_races().NoteEnded(state_.options.client, state_.races);
}

absl::StatusOr<std::vector<StatementRef>> SessionImplementation::Parse(std::string_view text) {
  const auto kept = kept_.find(text);
  if (kept != kept_.end()) return kept->second;
  const CancellationScope cancellation = StartTimeout();
  std::vector<StatementRef> statements;
  const absl::StatusOr<std::shared_ptr<const SyntaxTree>> tree = SyntaxTree::Parse(text);
  if (!tree.ok()) {
    if (SqlErrorOf(tree.status()).state != sqlstate::kSyntaxError || !MayBeGeneral(text)) {
      return state_.WithReason(tree.status());
    }
    absl::StatusOr<StatementRef> general = ParseGeneral(text);
    if (!general.ok()) {
      return IsRefusal(general.status()) ? state_.WithReason(general.status()) : tree.status();
    }
    statements.push_back(*std::move(general));
    return statements;
  }
  VARVE_RETURN_IF_ERROR((*tree)->CheckAtClauses());
  for (const PgQuery__RawStmt* raw : (*tree)->statements()) {
    statements.push_back(std::make_shared<ParsedStatement>(*tree, raw));
  }
  if (IsWorthKeeping(text, **tree)) {
    if (kept_.size() >= kKeptTexts) kept_.clear();
    kept_.emplace(text, statements);
  }
  return statements;
}

absl::StatusOr<StatementRef> SessionImplementation::ParseGeneral(std::string_view text) {
  VARVE_RETURN_IF_ERROR(state_.RefreshCaller());
  VARVE_ASSIGN_OR_RETURN(GeneralEngine* const engine, GeneralEngine::Get());
  const bool is_new = state_.transaction == nullptr;
  if (is_new) state_.Begin(state_.DefaultTransaction());
  auto statement = std::make_shared<ParsedStatement>(std::string(text));
  absl::Status status;
  {
    const std::unique_ptr<StatementScope> scope = MakeScope(nullptr, SyntaxTree::Empty(), Row());
    const absl::StatusOr<std::unique_ptr<GeneralQuery>> query =
        engine->PrepareText(text, *scope->names);
    status = query.status();
    if (query.ok()) {
      statement->Describe({}, std::vector((*query)->columns().begin(), (*query)->columns().end()));
    }
  }
  if (is_new) state_.Rollback();  // it only read
  VARVE_RETURN_IF_ERROR(status);
  return statement;
}

absl::StatusOr<StatementRef> SessionImplementation::PrepareAs(
    std::string_view name, std::string_view text, std::span<const Oid> parameter_types) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<StatementRef> statements, Parse(text));
  if (statements.size() != 1) {
    return MakeError(sqlstate::kSyntaxError,
                     statements.empty()
                         ? "the statement is empty"
                         : "cannot insert multiple commands into a prepared statement");
  }
  const ParsedStatement& parsed = Parsed(*statements[0]);
  if (parsed.node() == nullptr) return statements[0];
  VARVE_RETURN_IF_ERROR(CheckNotFailed(*parsed.node()));
  if (parsed.node()->node_case != PG_QUERY__NODE__NODE_TRANSACTION_STMT) {
    VARVE_RETURN_IF_ERROR(state_.RefreshCaller());
  }
  // Another one than is kept: its description is its own.
  auto prepared = std::make_shared<ParsedStatement>(parsed);
  std::vector<Oid> types(parameter_types.begin(), parameter_types.end());
  types.resize(std::max(types.size(), CountParameters(*parsed.node(), text)), kNoType);
  const bool is_new = state_.transaction == nullptr;
  if (is_new) state_.Begin(state_.DefaultTransaction());
  const CancellationScope cancellation = StartTimeout();
  absl::Status status = Describe(std::move(types), prepared.get());
  if (status.ok() && IsListingBeforeDeletion(name, text)) {
    status = CheckMayDeleteLake(*state_.names.database,
                                {.search_path = state_.settings.Get("search_path").value_or(""),
                                 .user = state_.options.user},
                                state_.transaction.get());
  }
  if (is_new) {
    state_.Rollback();                                        // it only read
  } else if (!status.ok() && !state_.locks->must_repeat()) {  // PREPARE may meet a lock
    state_.Fail(status);
  }
  if (!status.ok()) return state_.WithReason(status);
  return prepared;
}

SessionImplementation::Running SessionImplementation::Execute(StatementRef statement,
                                                              Row parameters, bool is_last) {
  const CancellationScope cancellation = StartTimeout();
  const ParsedStatement& parsed = Parsed(*statement);
  state_.receipt.NoteStatement(parsed.text());
  if (!parameters.values().empty()) state_.receipt.NoteParameters();
  std::unique_ptr<RunningStatement> running;
  const absl::Status status = state_.RunAttempts([&] {
    Running attempt = parsed.node() == nullptr
                          ? RunGeneral(statement, is_last)
                          : Start(statement, *parsed.node(), parameters, is_last);
    if (attempt.ok() && !state_.locks->must_repeat()) running = *std::move(attempt);
    return attempt.status();
  });
  if (status.ok()) return running;
  if (!state_.locks->is_queued()) state_.Fail(status);
  return state_.WithReason(status);
}

SessionImplementation::Running SessionImplementation::RunGeneral(const StatementRef& statement,
                                                                 bool is_last) {
  if (state_.is_failed) return TransactionIsAborted();
  VARVE_RETURN_IF_ERROR(state_.RefreshCaller());
  if (state_.transaction == nullptr) state_.Begin(state_.DefaultTransaction());
  VARVE_RETURN_IF_ERROR(state_.transaction->Admit(nullptr, state_.is_block));
  VARVE_RETURN_IF_ERROR(state_.transaction->BeginStatement());
  std::unique_ptr<StatementScope> scope = MakeScope(statement, SyntaxTree::Empty(), Row());
  VARVE_ASSIGN_OR_RETURN(GeneralEngine* const engine, GeneralEngine::Get());
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<GeneralQuery> query,
                         engine->PrepareText(statement->text(), *scope->names));
  VARVE_RETURN_IF_ERROR(CheckResultType(*statement, query->columns()));
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<BatchReader> rows,
                         query->Open(scope->parameters, scope->context.is_cancelled));
  return RunRows(std::move(scope), std::move(query), std::move(rows), "SELECT", EndOf(is_last));
}

absl::Status SessionImplementation::EndMessage(const absl::Status& outcome) {
  if (!outcome.ok()) state_.Fail(outcome);
  if (state_.transaction == nullptr || state_.is_block) return absl::OkStatus();
  if (!state_.is_failed) return state_.Commit();
  state_.Rollback();
  // Without an error, the client would take its changes for committed.
  return outcome.ok()
             ? MakeError("40000",
                         "the transaction was rolled back, because a statement did not finish")
             : absl::OkStatus();
}

TransactionStatus SessionImplementation::transaction_status() const {
  if (!state_.is_block) return TransactionStatus::kIdle;
  return state_.is_failed ? TransactionStatus::kFailed : TransactionStatus::kOpen;
}

void SessionImplementation::StartClock() {
  if (state_.locks->must_repeat()) return;
  const absl::Duration timeout =
      DurationOfSetting(state_.settings.Get("statement_timeout").value_or(""));
  state_.cancelled = false;
  state_.deadline =
      timeout == absl::ZeroDuration() ? absl::InfiniteFuture() : absl::Now() + timeout;
}

CancellationScope SessionImplementation::StartTimeout() {
  StartClock();
  return CancellationScope([this] { return !state_.CheckCancelled().ok(); });
}

absl::Status SessionImplementation::CheckNotFailed(const PgQuery__Node& node) const {
  if (!state_.is_failed) return absl::OkStatus();
  if (node.node_case == PG_QUERY__NODE__NODE_TRANSACTION_STMT) {
    switch (node.transaction_stmt->kind) {
      case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_COMMIT:
      case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK:
      case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK_TO: return absl::OkStatus();
      default: break;
    }
  }
  return TransactionIsAborted();
}

StatementEnd SessionImplementation::EndOf(bool is_last) {
  return [this, is_last](const absl::Status& outcome) -> absl::Status {
    if (state_.locks->must_repeat()) return outcome;  // only an attempt ends
    if (!outcome.ok()) {
      state_.Fail(outcome);
      return state_.WithReason(outcome);
    }
    if (is_last && !state_.is_block && state_.transaction != nullptr && !state_.is_failed) {
      return state_.Commit();
    }
    return absl::OkStatus();
  };
}

std::unique_ptr<StatementScope> SessionImplementation::MakeScope(
    StatementRef statement, std::shared_ptr<const SyntaxTree> tree, Row parameters) {
  auto scope = std::make_unique<StatementScope>();
  scope->statement = std::move(statement);
  scope->tree = std::move(tree);
  scope->names =
      std::make_unique<SessionNames>(&state_.names, state_.transaction.get(), scope->tree.get());
  scope->format = scope->names->Format();
  scope->parameters = std::move(parameters);
  scope->check_cancelled = [this] { return state_.CheckCancelled(); };
  scope->run_attempts = [this](absl::FunctionRef<absl::Status()> work) {
    return state_.RunAttempts(work);
  };
  scope->context = {.tree = scope->tree.get(),
                    .names = scope->names.get(),
                    .format = &scope->format,
                    .system = [names = scope->names.get()] { return names->System(); },
                    .is_cancelled = [this] { return !state_.CheckCancelled().ok(); }};
  if (state_.options.events.unpruned != nullptr) {
    scope->context.note_unpruned = [this, is_first = true](PruningObstacle obstacle) mutable {
      if (std::exchange(is_first, false)) state_.options.events.unpruned(obstacle);
    };
  }
  return scope;
}

}  // namespace varve::sql
