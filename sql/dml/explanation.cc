#include "sql/dml/explanation.h"

#include <memory>

#include "base/status.h"
#include "base/strings.h"
#include "sql/query/query_planner.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

absl::StatusOr<std::vector<std::string>> ExplainStatement(const PgQuery__ExplainStmt& explain,
                                                          const StatementScope& scope) {
  const PgQuery__Node* node = explain.query;
  if (node->node_case == PG_QUERY__NODE__NODE_COPY_STMT && node->copy_stmt->query != nullptr) {
    node = node->copy_stmt->query;
  }
  if (node->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) {
    return MakeError(sqlstate::kFeatureNotSupported, "EXPLAIN is for queries only");
  }
  VARVE_ASSIGN_OR_RETURN(
      const std::unique_ptr<GeneralQuery> query,
      PlanQuery(*node->select_stmt, scope.context, scope.statement->parameters()));
  return query->Explain(scope.parameters);
}

}  // namespace varve::sql
