// Statements and results with names of their own: PREPARE and EXECUTE, DECLARE and FETCH.
#include <algorithm>
#include <cassert>
#include <limits>
#include <numeric>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/dml/changed_rows.h"
#include "sql/query/expression.h"
#include "sql/session_implementation.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/deparse.h"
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
    const std::string_view text = QueryAfterAs(scope.statement->text());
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
  // The client knows only the description of the EXECUTE, if any.
  const auto run =
      std::make_shared<ParsedStatement>(static_cast<const ParsedStatement&>(*statement));
  const std::span<const ResultColumn> told = scope.statement->columns();
  run->Describe({types.begin(), types.end()},
                scope.statement->returns_rows()
                    ? std::optional(std::vector(told.begin(), told.end()))
                    : std::nullopt);
  return Start(run, *run->node(), std::move(values), is_last);
}

Running SessionImplementation::RunCursor(const PgQuery__Node& node,
                                         std::unique_ptr<StatementScope> scope, bool is_last) {
  if (node.node_case == PG_QUERY__NODE__NODE_FETCH_STMT) return Fetch(*node.fetch_stmt, is_last);
  if (node.node_case == PG_QUERY__NODE__NODE_CLOSE_PORTAL_STMT) {
    return RunClose(TextOf(node.close_portal_stmt->portalname), *scope->statement, is_last);
  }
  const PgQuery__DeclareCursorStmt& declare = *node.declare_cursor_stmt;
  if (!state_.is_block && (declare.options & Cursor::kHold) == 0) {
    return MakeError(sqlstate::kNoActiveSqlTransaction,
                     "DECLARE CURSOR can only be used in transaction blocks");
  }
  const std::string name(TextOf(declare.portalname));
  if (HasCursor(name) || FindPortal(name).has_value()) {
    return MakeError("42P03", StrCat("cursor \"", name, "\" already exists"));
  }
  const int32_t options = declare.options;  // the statement may be the scope's
  StatementRef statement = scope->statement;
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<RunningStatement> rows,
                         RunSelect(*declare.query->select_stmt, std::move(scope),
                                   /*is_last=*/false));
  VARVE_ASSIGN_OR_RETURN(Cursor cursor,
                         Cursor::Open(std::move(statement), std::move(rows), options));
  state_.cursors.emplace(name, std::move(cursor));
  return RunNothing("DECLARE CURSOR", EndOf(is_last));
}

std::vector<BoundPortals::Entry> SessionImplementation::ListPortals() const {
  return portals_ == nullptr ? std::vector<BoundPortals::Entry>() : portals_->List();
}

std::optional<BoundPortals::Entry> SessionImplementation::FindPortal(std::string_view name) const {
  const std::vector<BoundPortals::Entry> portals = ListPortals();
  const auto found = std::ranges::find(portals, name, &BoundPortals::Entry::name);
  return found == portals.end() ? std::nullopt : std::optional(*found);
}

std::vector<SystemCursor> SessionImplementation::DescribeCursors() const {
  std::vector<SystemCursor> cursors;
  for (const auto& [name, cursor] : state_.cursors) cursors.push_back(cursor.Describe(name));
  for (const BoundPortals::Entry& portal : ListPortals()) {
    cursors.push_back({.name = std::string(portal.name),
                       .statement = std::string(portal.statement->text()),
                       .created = portal.created});
  }
  return cursors;
}

void SessionImplementation::CloseCursor(std::string_view name) {
  if (const auto found = state_.cursors.find(name); found != state_.cursors.end()) {
    state_.cursors.erase(found);
  }
}

void SessionImplementation::ScopeCursorsToSavepoint(const PgQuery__TransactionStmt& done,
                                                    const Statement& running) {
  const bool is_new = done.kind == PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_SAVEPOINT;
  if (!is_new && done.kind != PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK_TO) return;
  assert(!state_.savepoints.empty());
  auto& older = state_.savepoints.back().cursors;
  for (const SystemCursor& cursor : DescribeCursors()) {
    if (is_new) {
      older.emplace(cursor.name, cursor.created);
    } else if (!older.contains({cursor.name, cursor.created})) {
      CloseCursor(cursor.name);
      if (portals_ != nullptr) portals_->Close(cursor.name, running);
    }
  }
}

Running SessionImplementation::RunClose(std::string_view name, const Statement& closing,
                                        bool is_last) {
  if (!name.empty() && !HasCursor(name) && !FindPortal(name).has_value()) {
    return MakeError(sqlstate::kInvalidCursorName, StrCat("cursor \"", name, "\" does not exist"));
  }
  for (const SystemCursor& cursor : DescribeCursors()) {
    if (!name.empty() && cursor.name != name) continue;
    CloseCursor(cursor.name);
    if (portals_ != nullptr) portals_->Close(cursor.name, closing);
  }
  return RunNothing(name.empty() ? "CLOSE CURSOR ALL" : "CLOSE CURSOR", EndOf(is_last));
}

absl::Status SessionImplementation::AdoptPortal(const BoundPortals::Entry& portal) {
  const PgQuery__Node* const node = static_cast<const ParsedStatement&>(*portal.statement).node();
  if (node == nullptr || node->node_case != PG_QUERY__NODE__NODE_SELECT_STMT ||
      !portal.statement->returns_rows()) {
    return RefuseFeature("FETCH or MOVE in a portal that is no SELECT",
                         "Read it with Execute messages.");
  }
  std::unique_ptr<RunningStatement> started;
  if (portal.parameters != nullptr) {
    VARVE_ASSIGN_OR_RETURN(started,
                           Start(portal.statement, *node, *portal.parameters, /*is_last=*/false));
    if (state_.locks->must_repeat()) return state_.locks->Repeat();
  }
  BoundPortals::Rest rest = portals_->HandOver(portal.name);
  if (started != nullptr) rest.running = std::move(started);
  state_.cursors.emplace(portal.name,
                         Cursor::Resume(portal.statement, std::move(rest), portal.created));
  return absl::OkStatus();
}

Running SessionImplementation::Fetch(const PgQuery__FetchStmt& fetch, bool is_last) {
  if (const std::optional<BoundPortals::Entry> portal = FindPortal(TextOf(fetch.portalname))) {
    VARVE_RETURN_IF_ERROR(AdoptPortal(*portal));
  }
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
