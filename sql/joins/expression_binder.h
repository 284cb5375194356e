// Resolves the names and types of a join's expressions, as PostgreSQL does.
//
// Every function gives nullopt for what a native join does not evaluate, and for what is wrong: the
// general engine then answers, or reports the error.
//
// Thread-safety: one thread. Ownership: borrows the plan, to which it adds constants.
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "sql/joins/join_plan.h"
#include "sql/joins/join_scope.h"

namespace varve::sql {

bool IsIntegerType(Oid type);

class ExpressionBinder {
 public:
  using Bound = std::optional<JoinExpression>;
  // Adds the source of an IN or EXISTS subquery, and returns its number.
  using BindSubquery = std::function<std::optional<size_t>(
      const PgQuery__SubLink& link, const JoinScope& scope, bool tells_null)>;

  ExpressionBinder(JoinPlan* plan, BindSubquery bind_subquery)
      : plan_(*plan), bind_subquery_(std::move(bind_subquery)) {}

  // `tells_null`: NULL and false have different effects where it stands.
  Bound Condition(const PgQuery__Node& node, const JoinScope& scope, bool tells_null = false);
  Bound Value(const PgQuery__Node& node, const JoinScope& scope);
  std::optional<JoinColumn> Column(const PgQuery__Node& node, const JoinScope& scope);

 private:
  bool HasRoom();
  Bound Combination(const PgQuery__BoolExpr& combination, const JoinScope& scope, bool tells_null);
  Bound TruthTest(const PgQuery__BooleanTest& test, const JoinScope& scope);
  Bound Operator(const PgQuery__AExpr& expression, const JoinScope& scope);
  Bound InList(const PgQuery__AExpr& expression, const JoinScope& scope);
  Bound Compare(const PgQuery__Node& left, Comparison op, const PgQuery__Node& right,
                const JoinScope& scope);
  Bound Literal(const PgQuery__Node& node);
  Bound Cast(const PgQuery__TypeCast& cast, const JoinScope& scope);
  Bound Coalesce(const PgQuery__CoalesceExpr& coalesce, const JoinScope& scope);
  bool Convert(JoinExpression* value, Oid type);

  JoinPlan& plan_;
  BindSubquery bind_subquery_;
  size_t nodes_ = 0;
};

}  // namespace varve::sql
