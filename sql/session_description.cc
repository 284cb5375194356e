// What a statement takes and returns, found out without running it.
#include <algorithm>
#include <utility>

#include "base/status.h"
#include "sql/dml/changes_in_with.h"
#include "sql/joins/kept_join.h"
#include "sql/lake_function.h"
#include "sql/query/parameter_types.h"
#include "sql/query/query_planner.h"
#include "sql/session_implementation.h"
#include "sql/set_config.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// The query of a statement that does something else with its rows than to return them; or null.
const PgQuery__SelectStmt* InnerQueryOf(const PgQuery__Node& node) {
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT:
      return node.select_stmt->into_clause != nullptr ? node.select_stmt : nullptr;
    case PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT:
    case PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT:
    case PG_QUERY__NODE__NODE_EXPLAIN_STMT: break;
    default: return nullptr;
  }
  const PgQuery__Node* const query = node.node_case == PG_QUERY__NODE__NODE_EXPLAIN_STMT
                                         ? node.explain_stmt->query
                                     : node.node_case == PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT
                                         ? node.declare_cursor_stmt->query
                                         : node.create_table_as_stmt->query;
  return query->node_case == PG_QUERY__NODE__NODE_SELECT_STMT ? query->select_stmt : nullptr;
}

}  // namespace

// Looking up a table takes the commit turn of a session that has lost a race, although no row is
// read. That is the place to wait: DuckDB sleeps while it describes a query, but spins while it
// runs one.
absl::Status SessionImplementation::Describe(std::vector<Oid> types, ParsedStatement* statement) {
  std::ranges::replace(types, Oid{kUnknownOid}, Oid{kNoType});
  const std::unique_ptr<StatementScope> scope = MakeScope(nullptr, statement->tree(), Row());
  VARVE_ASSIGN_OR_RETURN(const PgQuery__Node* const rest,
                         RunChangesInWith(*statement->node(), scope.get(), &types));
  const std::optional<LakeFunctionQuery> function = ExtractLakeFunction(*rest, scope.get());
  const PgQuery__Node& node = function.has_value() ? *function->statement : *rest;
  if (const PgQuery__SelectStmt* const inner = InnerQueryOf(node)) {
    PgQuery__SelectStmt query = *inner;
    query.into_clause = nullptr;
    VARVE_RETURN_IF_ERROR(InferParameterTypes(query, scope->context, types));
  }
  std::optional<std::vector<ResultColumn>> columns;
  const auto take = [&](std::span<const ResultColumn> other) {
    columns.emplace(other.begin(), other.end());
  };
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT: {
      if (node.select_stmt->into_clause != nullptr) break;
      VARVE_ASSIGN_OR_RETURN(const PgQuery__SelectStmt* const select,
                             DescribeSetConfig(*node.select_stmt, scope.get(), &types));
      if (&node == statement->node()) statement->KeepJoinIn(std::make_shared<KeptJoin>());
      VARVE_ASSIGN_OR_RETURN(
          const std::unique_ptr<GeneralQuery> query,
          PlanQuery(*select, scope->context, types, statement->KeptJoinOf(*select)));
      take(query->columns());
      TakeInferredTypes(query->parameters(), types);
      break;
    }
    case PG_QUERY__NODE__NODE_INSERT_STMT:
    case PG_QUERY__NODE__NODE_UPDATE_STMT:
    case PG_QUERY__NODE__NODE_DELETE_STMT: {
      std::vector<Oid> found = types;
      VARVE_ASSIGN_OR_RETURN(
          columns,
          DescribeModification(
              node, {.statement = scope->context, .names = *scope->names, .parameter_types = types},
              &found));
      if (columns->empty()) columns.reset();
      types = std::move(found);
      break;
    }
    case PG_QUERY__NODE__NODE_VARIABLE_SHOW_STMT:
      columns = state_.DescribeShow(*node.variable_show_stmt);
      break;
    case PG_QUERY__NODE__NODE_EXPLAIN_STMT:
      columns.emplace().push_back({.name = "QUERY PLAN", .type = {kTextOid}});
      break;
    case PG_QUERY__NODE__NODE_EXECUTE_STMT: {
      const auto found = state_.prepared.find(TextOf(node.execute_stmt->name));
      if (found != state_.prepared.end() && found->second->returns_rows())
        take(found->second->columns());
      break;
    }
    case PG_QUERY__NODE__NODE_FETCH_STMT: {
      if (node.fetch_stmt->ismove != 0) break;
      const std::string_view name = TextOf(node.fetch_stmt->portalname);
      if (const auto found = state_.cursors.find(name); found != state_.cursors.end()) {
        take(found->second.columns());
      } else if (const std::optional<BoundPortals::Entry> portal = FindPortal(name)) {
        take(portal->statement->columns());
      }
      break;
    }
    default: break;
  }
  for (Oid& type : types) {
    if (type == kNoType || type == kUnknownOid) type = kTextOid;
  }
  statement->Describe(std::move(types), std::move(columns));
  return absl::OkStatus();
}

absl::Status SessionImplementation::CheckResultType(const Statement& statement,
                                                    std::span<const ResultColumn> columns) {
  const auto are_described = [&](std::span<const ResultColumn> found) {
    return std::ranges::equal(statement.columns(), found,
                              [](const ResultColumn& a, const ResultColumn& b) {
                                return a.name == b.name && a.type.oid == b.type.oid;
                              });
  };
  if (!statement.returns_rows() || are_described(columns)) return absl::OkStatus();
  // A run may rewrite the statement, so only two descriptions are sure to be comparable.
  ParsedStatement again = static_cast<const ParsedStatement&>(statement);
  if (again.node() != nullptr) {
    VARVE_RETURN_IF_ERROR(Describe({again.parameters().begin(), again.parameters().end()}, &again));
    if (are_described(again.columns())) return absl::OkStatus();
  }
  // asyncpg and JDBC prepare the statement again if the error names this routine.
  return SqlError{.state = std::string(sqlstate::kFeatureNotSupported),
                  .message = "cached plan must not change result type",
                  .routine = "RevalidateCachedQuery"}
      .ToStatus();
}

}  // namespace varve::sql
