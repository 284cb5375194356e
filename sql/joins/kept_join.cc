#include "sql/joins/kept_join.h"

#include <algorithm>
#include <utility>

#include "base/status.h"

namespace varve::sql {

void KeptJoin::Keep(JoinPlan plan) {
  if (plan.has_subqueries()) return;  // their plans hold tables of the transaction
  plan.context = {};
  for (JoinSource& source : plan.sources) source.table = {.relation = source.table.relation};
  plan_ = std::move(plan);
}

absl::StatusOr<std::optional<JoinPlan>> KeptJoin::Take(const PgQuery__SelectStmt& select,
                                                       const JoinContext& context,
                                                       std::span<const Oid> parameter_types) {
  std::optional<JoinPlan> plan = std::exchange(plan_, std::nullopt);
  if (!plan.has_value() || plan->select != &select ||
      !std::ranges::equal(plan->parameters, parameter_types)) {
    return std::nullopt;
  }
  for (JoinSource& source : plan->sources) {
    VARVE_ASSIGN_OR_RETURN(std::optional<JoinTable> table, context.find_table(*source.name));
    if (!table.has_value() || table->relation != source.table.relation) return std::nullopt;
    source.table = *std::move(table);
  }
  plan->context = context;
  // The search path may lead to another lake now.
  for (size_t i = 0; i < plan->outputs.size(); ++i) {
    if (plan->columns[i].table == 0) continue;
    plan->columns[i].table = plan->ColumnAt(plan->outputs[i].column).table;
  }
  return plan;
}

}  // namespace varve::sql
