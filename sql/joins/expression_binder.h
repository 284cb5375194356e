// Resolves the names and types of a join's expressions, as PostgreSQL does.
//
// A value is nullopt if a native join does not evaluate it, or if it is wrong. The condition around
// it then becomes opaque and the plan incomplete: the general engine answers, or reports the error.
//
// Thread-safety: one thread. Ownership: borrows the plan, to which it adds constants and
// aggregates.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "sql/joins/join_plan.h"
#include "sql/joins/join_scope.h"

namespace varve::sql {

// The type that stands for all whose values compare with those of this one; kNoType: not compared.
Oid FamilyOf(Oid type);

inline bool IsKeyType(Oid type) {
  return FamilyOf(type) == kInt8Oid;
}

inline bool IsKeyColumn(const JoinExpression& value) {
  return value.kind == JoinExpression::Kind::kColumn && IsKeyType(value.type.oid);
}

class ExpressionBinder {
 public:
  using Bound = std::optional<JoinExpression>;
  // What the planner of FROM does for subqueries in expressions.
  struct Subqueries {
    // Adds the source of IN or EXISTS, and returns its number.
    std::function<std::optional<size_t>(const PgQuery__SubLink&, const JoinScope&, bool tells_null)>
        add_member;
    // Whether the query may name one of WITH.
    std::function<bool(const PgQuery__Node&)> may_read_with;
  };

  ExpressionBinder(JoinPlan* plan, Subqueries subqueries)
      : plan_(*plan), subqueries_(std::move(subqueries)) {}

  // --- expression_binder.cc ---

  // `tells_null`: NULL and false have different effects where it stands.
  JoinExpression Condition(const PgQuery__Node& node, const JoinScope& scope,
                           bool tells_null = false);
  Bound Compare(Bound left, Comparison op, Bound right);
  // Makes the plan incomplete.
  JoinExpression Opaque(Oid type);

  // --- value_binder.cc ---

  Bound Value(const PgQuery__Node& node, const JoinScope& scope);
  // The same as a column of a result, where a quoted literal is a text.
  Bound Output(const PgQuery__Node& node, const JoinScope& scope);
  // Whether values may hold aggregates from now on.
  void AllowAggregates(bool allows = true) { allows_aggregates_ = allows; }
  // A subquery that refers to nothing around it, and has no effect. nullptr: it is not native.
  std::unique_ptr<GeneralQuery> PlanIndependent(const PgQuery__Node& query) const;

 private:
  bool HasRoom();
  bool HasRoomForCopy(const JoinExpression& original);
  Bound TryCondition(const PgQuery__Node& node, const JoinScope& scope, bool tells_null);
  Bound TruthTest(const PgQuery__BooleanTest& test, const JoinScope& scope);
  Bound Operator(const PgQuery__AExpr& expression, const JoinScope& scope);
  // Adds an operand to an OR of `count`. In a long one, tests that differ only in their constant
  // become one kAnyBetween.
  void AddAlternative(JoinExpression test, size_t count, JoinExpression* any);
  Bound InList(const PgQuery__AExpr& expression, const JoinScope& scope);
  Bound Compare(const PgQuery__Node& left, Comparison op, const PgQuery__Node& right,
                const JoinScope& scope);
  // Gives two operands one family of types, as an operator does.
  bool Align(JoinExpression* a, JoinExpression* b);
  bool Convert(JoinExpression* value, Oid type);

  Bound Column(const PgQuery__ColumnRef& reference, const JoinScope& scope);
  Bound Constant(const PgQuery__Node& node);
  Bound ScalarSubquery(const PgQuery__Node& query);
  Bound Cast(const PgQuery__TypeCast& cast, const JoinScope& scope);
  Bound Arithmetic(const PgQuery__AExpr& expression, const JoinScope& scope);
  Bound Case(const PgQuery__Node& node, const JoinScope& scope);
  Bound Coalesce(const PgQuery__CoalesceExpr& coalesce, const JoinScope& scope);
  Bound Aggregate(const PgQuery__FuncCall& call, const JoinScope& scope);
  // Converts the values to their common type, and returns that.
  std::optional<PgType> Unify(std::span<JoinExpression* const> values);

  JoinPlan& plan_;
  Subqueries subqueries_;
  size_t nodes_ = 0;
  size_t nodes_before_list_ = 0;  // with the first test of the last one
  bool allows_aggregates_ = false;
};

}  // namespace varve::sql
