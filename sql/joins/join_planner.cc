#include "sql/joins/join_planner.h"

#include <algorithm>
#include <cassert>
#include <string>
#include <utility>

#include "base/status.h"
#include "sql/general/expression.h"
#include "sql/joins/join_rows.h"
#include "sql/joins/source_planner.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/sort_clause.h"

namespace varve::sql {
namespace {

bool HasOnlyJoinClauses(const PgQuery__SelectStmt& select) {
  // DISTINCT without ON is a list of one empty node.
  const bool has_distinct_on =
      select.n_distinct_clause > 0 &&
      select.distinct_clause[0]->node_case != PG_QUERY__NODE__NODE__NOT_SET;
  return select.op == PG_QUERY__SET_OPERATION__SETOP_NONE && !has_distinct_on &&
         select.into_clause == nullptr && select.n_group_clause == 0 &&
         select.having_clause == nullptr && select.n_window_clause == 0 &&
         select.n_locking_clause == 0 && select.n_target_list > 0 &&
         select.limit_option != PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES;
}

// Plans what a SELECT makes of its joined rows. Its functions return false for what is not native.
class ResultPlanner {
 public:
  ResultPlanner(JoinPlan* plan, SourcePlanner* sources) : plan_(*plan), sources_(*sources) {}

  bool Take(const PgQuery__SelectStmt& select, const JoinScope& scope) {
    plan_.is_distinct = select.n_distinct_clause > 0;
    if (!TakeCount(select.limit_count, &plan_.limit) ||
        !TakeCount(select.limit_offset, &plan_.offset)) {
      return false;
    }
    sources_.binder().AllowAggregates();
    TakeOutputs(select, scope);
    const auto is_sorted = [&](const PgQuery__Node* node) {
      return TakeOrder(*node->sort_by, scope);
    };
    return plan_.is_complete &&
           std::ranges::all_of(ListOf(select.n_sort_clause, select.sort_clause), is_sorted) &&
           (!plan_.is_distinct || std::ranges::all_of(plan_.outputs, IsEqualAsStored)) &&
           (plan_.aggregates.empty() ||
            (plan_.order.empty() &&
             std::ranges::none_of(plan_.outputs, &JoinExpression::DependsOnRow)));
  }

 private:
  static bool IsEqualAsStored(const JoinExpression& value) {
    return IsKeyType(value.type.oid) || IsText(value.type.oid);
  }

  bool TakeCount(const PgQuery__Node* node, std::optional<JoinExpression>* count) {
    if (node == nullptr) return true;
    *count = sources_.binder().Value(*node, JoinScope());
    return count->has_value() && IsIntegerType((*count)->type.oid) && !(*count)->DependsOnRow();
  }

  void TakeOutputs(const PgQuery__SelectStmt& select, const JoinScope& scope) {
    for (auto& [name, value] : sources_.TargetsOf(select, scope).columns) {
      const bool is_column = value.kind == JoinExpression::Kind::kColumn &&
                             value.type == plan_.ColumnAt(value.column).type;
      plan_.columns.push_back(is_column ? plan_.ColumnAt(value.column)
                                        : ResultColumn{.type = value.type});
      plan_.columns.back().name = name;
      plan_.outputs.push_back(std::move(value));
    }
  }

  bool TakeOrder(const PgQuery__SortBy& sort, const JoinScope& scope) {
    std::optional<JoinExpression> key = SortedValue(*sort.node, scope);
    if (!key.has_value() || sort.sortby_dir == PG_QUERY__SORT_BY_DIR__SORTBY_USING ||
        (FamilyOf(key->type.oid) == kNoType && key->type.oid != kUuidOid)) {
      return false;
    }
    const SortDirection direction = DirectionOf(sort);
    plan_.order.push_back({*std::move(key), direction.descending, direction.nulls_first});
    return true;
  }

  std::optional<JoinExpression> SortedValue(const PgQuery__Node& node, const JoinScope& scope) {
    if (const std::optional<size_t> place = SortedOutput(node, plan_.columns)) {
      return *place < plan_.outputs.size() ? std::optional(plan_.outputs[*place]) : std::nullopt;
    }
    return plan_.is_distinct ? std::nullopt : sources_.binder().Value(node, scope);
  }

  JoinPlan& plan_;
  SourcePlanner& sources_;
};

// Without a key, the rows of a source would be tried with all others.
bool IsJoinedByKeys(const JoinPlan& plan) {
  for (size_t i = 0; i < plan.sources.size(); ++i) {
    const JoinSource& source = plan.sources[i];
    if (i == 0 ? source.role != JoinSource::Role::kInner : source.keys.empty()) return false;
  }
  return true;
}

JoinPlan EmptyPlan(const PgQuery__SelectStmt& select, const JoinContext& context,
                   std::span<const Oid> parameter_types) {
  return {.select = &select,
          .context = context,
          .parameters = {parameter_types.begin(), parameter_types.end()}};
}

}  // namespace

absl::StatusOr<std::optional<JoinPlan>> MakeJoinPlan(const PgQuery__SelectStmt& select,
                                                     const JoinContext& context,
                                                     std::span<const Oid> parameter_types) {
  if (!HasOnlyJoinClauses(select)) return std::nullopt;
  JoinPlan plan = EmptyPlan(select, context, parameter_types);
  SourcePlanner sources(&plan, /*wants_complete_plan=*/true);
  if (select.with_clause != nullptr) sources.AddWith(*select.with_clause);
  const JoinScope scope = sources.AddQuery(select);
  const bool is_planned = plan.is_complete && ResultPlanner(&plan, &sources).Take(select, scope);
  VARVE_RETURN_IF_ERROR(sources.status());
  if (!is_planned || !plan.is_complete || !sources.uses_all_ctes() || !IsJoinedByKeys(plan) ||
      (plan.sources.empty() && !plan.has_subqueries()) || !EvaluateConstants(plan, nullptr).ok()) {
    return std::nullopt;
  }
  return plan;
}

absl::StatusOr<JoinPlan> MakePartialPlan(const PgQuery__SelectStmt& select,
                                         std::span<const PgQuery__WithClause* const> withs,
                                         const JoinContext& context,
                                         std::span<const Oid> parameter_types) {
  assert(select.op == PG_QUERY__SET_OPERATION__SETOP_NONE);
  JoinPlan plan = EmptyPlan(select, context, parameter_types);
  SourcePlanner sources(&plan, /*wants_complete_plan=*/false);
  for (const PgQuery__WithClause* with : withs) sources.AddWith(*with);
  sources.AddQuery(select);
  VARVE_RETURN_IF_ERROR(sources.status());
  plan.is_complete = false;
  return plan;
}

}  // namespace varve::sql
