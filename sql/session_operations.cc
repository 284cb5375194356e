// Running administrative operations in a session (lake_function.h).

#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/lake_function.h"
#include "sql/query/query_planner.h"
#include "sql/session_implementation.h"
#include "sql/transaction/chosen_lake.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

absl::Status CheckOperationMayWrite(const SessionState& state, std::string_view name,
                                    bool is_wrapped) {
  // ROLLBACK would not undo it. But postgres_query always opens a block, so its form is accepted.
  if (state.locks->holds_jobs() ||
      (state.is_block && (!is_wrapped || state.transaction->has_changes()))) {
    return MakeError(sqlstate::kActiveSqlTransaction,
                     StrCat("varve.", name, " cannot run inside a transaction block"),
                     "It makes a commit of its own.");
  }
  const bool is_read_only = state.transaction != nullptr ? state.transaction->options().read_only
                                                         : state.DefaultTransaction().read_only;
  return is_read_only
             ? MakeError(sqlstate::kReadOnlySqlTransaction,
                         StrCat("cannot execute varve.", name, " in a read-only transaction"))
             : absl::OkStatus();
}

// The severity tells a command where to print the line.
void SendReportLines(const admin::Report& report, const SessionEvents& events) {
  if (!events.notice) return;
  for (const std::string& line : report.warnings) events.notice("WARNING", "01000", line);
  for (const std::string& line : report.preface) events.notice("INFO", "00000", line);
  for (const std::string& line : report.conclusion) events.notice("NOTICE", "00000", line);
}

// DuckDB's postgres_query does not say which METADATA_SCHEMA its attachment has.
absl::Status CheckLakeIsNamed(const SessionState& state, const admin::Call& call) {
  const admin::Operation& operation = call.operation();
  if (operation.FindParameter(admin::kMetadataSchema.name) == nullptr ||
      call.Has(admin::kMetadataSchema.name)) {
    return absl::OkStatus();
  }
  std::vector<std::string> schemas;
  for (const LakeRef& lake : state.names.database->lakes()) {
    if (CheckHasLake(*lake->catalog->LatestState()).ok()) schemas.push_back(lake->schema);
  }
  if (schemas.size() < 2) return absl::OkStatus();
  return MakeError(sqlstate::kInvalidParameterValue,
                   StrCat("this database has several lakes, so varve.", operation.name,
                          " needs the argument metadata_schema, such as metadata_schema => '",
                          schemas.front(), "'"));
}

absl::StatusOr<admin::Report> RunInSession(SessionState& state, const admin::Call& call,
                                           bool is_wrapped) {
  if (is_wrapped) VARVE_RETURN_IF_ERROR(CheckLakeIsNamed(state, call));
  const Database& database = *state.names.database;
  VARVE_ASSIGN_OR_RETURN(admin::Context context, state.AdminContext());
  context.is_cancelled = [&] { return !state.CheckCancelled().ok(); };
  context.write_refusal = CheckOperationMayWrite(state, call.operation().name, is_wrapped);
  VARVE_ASSIGN_OR_RETURN(const LakeRef lake,
                         LakeOfCall(call, database,
                                    {.search_path = state.settings.Get("search_path").value_or(""),
                                     .user = state.options.user}));
  // A fold that the operation runs must not wait for this session.
  if (context.write_refusal.ok()) state.gates.NoteEnd(/*will_retry=*/false);
  VARVE_ASSIGN_OR_RETURN(admin::Report report,
                         RunOperation(call, std::move(context), database, lake));
  SendReportLines(report, state.options.events);
  return report;
}

}  // namespace

absl::StatusOr<const PgQuery__Node*> SessionImplementation::RunLakeFunction(
    const PgQuery__Node& statement, StatementScope* scope) {
  const std::optional<LakeFunctionQuery> query = ExtractLakeFunction(statement, scope);
  if (!query.has_value()) return &statement;
  const std::span<const Oid> types = scope->statement->parameters();
  VARVE_ASSIGN_OR_RETURN(
      const admin::Call call,
      BindLakeFunction(*query->call, {.types = types, .values = &scope->parameters}));
  if (query->is_probe) return query->statement;
  const admin::Operation& operation = call.operation();
  // WHERE looks as if it limited the effect, and tools add WHERE 1 = 0 to describe a query.
  if (query->is_filtered &&
      (call.needs_write_access() || operation.target == admin::Target::kServer)) {
    return MakeError(sqlstate::kFeatureNotSupported,
                     StrCat("WHERE cannot restrict what varve.", operation.name, " does"));
  }
  // A mistake in the rest of the statement must be found before anything changes.
  VARVE_RETURN_IF_ERROR(PlanQuery(*query->select, scope->context, types).status());
  VARVE_ASSIGN_OR_RETURN(const admin::Report report, RunInSession(state_, call, query->is_wrapped));
  // It has committed: a late cancellation must not report it as failed.
  scope->check_cancelled = [] { return absl::OkStatus(); };
  for (const std::vector<std::string>& row : report.rows) {
    std::vector<Datum> values;
    for (size_t i = 0; i < row.size(); ++i) values.push_back(operation.columns[i].ValueOf(row[i]));
    VARVE_RETURN_IF_ERROR(query->rows->Insert(values));
  }
  return query->statement;
}

absl::Status SessionImplementation::CallProcedure(const PgQuery__FuncCall& procedure,
                                                  const ParameterValues& parameters) {
  const absl::StatusOr<admin::Call> call = BindLakeFunction(procedure, parameters);
  if (!call.ok())
    return MakeError(sqlstate::kInvalidParameterValue, std::string(MessageOf(call.status())));
  return RunInSession(state_, *call, /*is_wrapped=*/false).status();
}

}  // namespace varve::sql
