#include "sql/opens_at_bind.h"

#include "sql/dml/changes_in_with.h"
#include "sql/lake_function.h"
#include "sql/session_state.h"
#include "sql/syntax/message_walk.h"

namespace varve::sql {

bool OpensAtBind(const Statement& statement) {
  const auto* const parsed = dynamic_cast<const ParsedStatement*>(&statement);
  if (parsed == nullptr || !parsed->returns_rows()) return false;
  const PgQuery__Node* const node = parsed->node();
  if (node == nullptr) return true;  // DuckDB's dialect only reads
  return node->node_case == PG_QUERY__NODE__NODE_SELECT_STMT && !HasChangesInWith(*node) &&
         !TableNamesIn(*node).empty() &&
         !AnyMessage<PgQuery__FuncCall>(
             node->base, pg_query__func_call__descriptor,
             [](const PgQuery__FuncCall& call) { return OperationOf(call) != nullptr; });
}

}  // namespace varve::sql
