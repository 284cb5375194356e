// Statements and results with names of their own: PREPARE and EXECUTE, DECLARE and FETCH.
#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/changed_rows.h"
#include "sql/expression.h"
#include "sql/session_implementation.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

using Running = absl::StatusOr<std::unique_ptr<RunningStatement>>;

Running SessionImplementation::RunPrepared(const PgQuery__Node& node, const StatementScope& scope,
                                           bool is_last) {
  if (node.node_case == PG_QUERY__NODE__NODE_PREPARE_STMT) {
    const PgQuery__PrepareStmt& prepare = *node.prepare_stmt;
    const std::string name(TextOf(prepare.name));
    if (state_.prepared.contains(name)) {
      return MakeError("42P05", StrCat("prepared statement \"", name, "\" already exists"));
    }
    std::vector<Oid> types;
    for (const PgQuery__Node* type : ListOf(prepare.n_argtypes, prepare.argtypes)) {
      VARVE_ASSIGN_OR_RETURN(const PgType resolved, ResolveType(*type->type_name, scope.context));
      types.push_back(resolved.oid);
    }
    VARVE_ASSIGN_OR_RETURN(const std::string text, Deparse(*prepare.query));
    VARVE_ASSIGN_OR_RETURN(state_.prepared[name], Prepare(text, types));
    return RunNothing("PREPARE", EndOf(is_last));
  }
  if (node.node_case == PG_QUERY__NODE__NODE_DEALLOCATE_STMT) {
    const std::string_view name = TextOf(node.deallocate_stmt->name);
    if (name.empty()) {
      state_.prepared.clear();
      return RunNothing("DEALLOCATE ALL", EndOf(is_last));
    }
    const auto found = state_.prepared.find(name);
    if (found == state_.prepared.end()) {
      return MakeError(sqlstate::kInvalidSqlStatementName,
                       StrCat("prepared statement \"", name, "\" does not exist"));
    }
    state_.prepared.erase(found);
    return RunNothing("DEALLOCATE", EndOf(is_last));
  }
  const PgQuery__ExecuteStmt& execute = *node.execute_stmt;
  const auto found = state_.prepared.find(TextOf(execute.name));
  if (found == state_.prepared.end()) {
    return MakeError(sqlstate::kInvalidSqlStatementName,
                     StrCat("prepared statement \"", TextOf(execute.name), "\" does not exist"));
  }
  const StatementRef statement = found->second;
  const std::span<const Oid> types = statement->parameters();
  if (execute.n_params != types.size()) {
    return MakeError(
        sqlstate::kSyntaxError,
        StrCat("wrong number of parameters for prepared statement \"", TextOf(execute.name), "\""));
  }
  Row values(types.size());
  for (size_t i = 0; i < types.size(); ++i) {
    VARVE_RETURN_IF_ERROR(EvaluateAnyFor(
        execute.params[i], types[i], scope.context,
        {.types = scope.statement->parameters(), .values = &scope.parameters}, &values, i));
  }
  return Start(statement, *static_cast<const ParsedStatement&>(*statement).node(),
               std::move(values), is_last);
}

Running SessionImplementation::RunCursor(const PgQuery__Node& node,
                                         std::unique_ptr<StatementScope> scope, bool is_last) {
  if (node.node_case == PG_QUERY__NODE__NODE_FETCH_STMT) return Fetch(*node.fetch_stmt, is_last);
  if (node.node_case == PG_QUERY__NODE__NODE_CLOSE_PORTAL_STMT) {
    const std::string_view name = TextOf(node.close_portal_stmt->portalname);
    if (name.empty()) {
      state_.cursors.clear();
      return RunNothing("CLOSE CURSOR ALL", EndOf(is_last));
    }
    const auto found = state_.cursors.find(name);
    if (found == state_.cursors.end()) {
      return MakeError(sqlstate::kInvalidCursorName,
                       StrCat("cursor \"", name, "\" does not exist"));
    }
    state_.cursors.erase(found);
    return RunNothing("CLOSE CURSOR", EndOf(is_last));
  }
  const PgQuery__DeclareCursorStmt& declare = *node.declare_cursor_stmt;
  if (!state_.is_block && (declare.options & Cursor::kHold) == 0) {
    return MakeError(sqlstate::kNoActiveSqlTransaction,
                     "DECLARE CURSOR can only be used in transaction blocks");
  }
  const std::string name(TextOf(declare.portalname));
  if (state_.cursors.contains(name)) {
    return MakeError("42P03", StrCat("cursor \"", name, "\" already exists"));
  }
  const int32_t options = declare.options;  // the statement may be the scope's
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<RunningStatement> rows,
                         RunSelect(*declare.query->select_stmt, std::move(scope),
                                   /*is_last=*/false));
  VARVE_ASSIGN_OR_RETURN(Cursor cursor, Cursor::Open(std::move(rows), options));
  state_.cursors.emplace(name, std::move(cursor));
  return RunNothing("DECLARE CURSOR", EndOf(is_last));
}

Running SessionImplementation::Fetch(const PgQuery__FetchStmt& fetch, bool is_last) {
  const auto found = state_.cursors.find(TextOf(fetch.portalname));
  if (found == state_.cursors.end()) {
    return MakeError(sqlstate::kInvalidCursorName,
                     StrCat("cursor \"", TextOf(fetch.portalname), "\" does not exist"));
  }
  VARVE_ASSIGN_OR_RETURN(ColumnBatch rows, found->second.Fetch(fetch));
  const size_t taken = rows.num_rows();
  if (fetch.ismove) return RunNothing(StrCat("MOVE ", taken), EndOf(is_last));
  return RunStoredRows(found->second.columns(), ReadBatch(std::move(rows)), StrCat("FETCH ", taken),
                       EndOf(is_last));
}

}  // namespace varve::sql
