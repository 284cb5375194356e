#include "sql/joins/expression_binder.h"

#include <algorithm>

#include "relations/comparison.h"
#include "sql/limits/limits.h"
#include "sql/syntax/nodes.h"

namespace varve::sql {
namespace {

using ExpressionKind = JoinExpression::Kind;
using BoundExpression = ExpressionBinder::Bound;

// Larger expressions are left to the general engine. A list counts as one test.
constexpr size_t kMostExpressionNodes = 2000;
constexpr size_t kMostNodesOfListedTest = 16;
constexpr size_t kFewestListedTests = 16;
constexpr size_t kMostNodesOfCopiedTest = 256;

// Numbers are converted to the type of the higher rank. 0: not a number.
int RankOfNumber(Oid type) {
  switch (FamilyOf(type)) {
    case kInt8Oid: return 1;
    case kNumericOid: return 2;
    case kFloat8Oid: return 3;
    default: return 0;
  }
}

bool IsBuiltinOperator(const PgQuery__AExpr& expression) {
  return expression.n_name == 1 ||
         (expression.n_name == 2 && StringOf(expression.name[0]) == "pg_catalog");
}

BoundExpression Applied(ExpressionKind kind, BoundExpression operand) {
  if (!operand.has_value()) return std::nullopt;
  JoinExpression result{.kind = kind};
  result.operands.push_back(*std::move(operand));
  return result;
}

BoundExpression Applied(ExpressionKind kind, BoundExpression left, BoundExpression right) {
  BoundExpression result = Applied(kind, std::move(left));
  if (!result.has_value() || !right.has_value()) return std::nullopt;
  result->operands.push_back(*std::move(right));
  return result;
}

BoundExpression NegatedIf(bool negates, BoundExpression condition) {
  return negates ? Applied(ExpressionKind::kNot, std::move(condition)) : std::move(condition);
}

// `value = constant` or `constant BETWEEN low AND high`, as a list of one.
BoundExpression AsAnyBetween(const JoinExpression& test, const JoinPlan& plan) {
  const auto compares_constant = [](const JoinExpression& part, Comparison op, size_t side) {
    return part.kind == ExpressionKind::kCompare && part.op == op &&
           part.operands[side].kind == ExpressionKind::kConstant;
  };
  const std::vector<JoinExpression>& parts = test.operands;
  if (compares_constant(test, Comparison::kEqual, 1)) {
    return JoinExpression{.kind = ExpressionKind::kAnyBetween,
                          .operands = {parts[0], parts[0], parts[1]}};
  }
  if (test.kind != ExpressionKind::kAnd || parts.size() != 2 ||
      !compares_constant(parts[0], Comparison::kGreaterOrEqual, 0) ||
      !compares_constant(parts[1], Comparison::kLessOrEqual, 0)) {
    return std::nullopt;
  }
  const JoinPlan::Constant& above = plan.constants[parts[0].operands[0].index];
  const JoinPlan::Constant& below = plan.constants[parts[1].operands[0].index];
  if (above.node == nullptr || above.node != below.node || above.type != below.type)
    return std::nullopt;
  return JoinExpression{
      .kind = ExpressionKind::kAnyBetween,
      .operands = {parts[0].operands[1], parts[1].operands[1], parts[0].operands[0]}};
}

}  // namespace

Oid FamilyOf(Oid type) {
  switch (type) {
    case kInt2Oid:
    case kInt4Oid:
    case kOidOid: return kInt8Oid;
    case kFloat4Oid: return kFloat8Oid;
    case kVarcharOid:
    case kNameOid:
    case kCharOid: return kTextOid;
    case kInt8Oid:
    case kFloat8Oid:
    case kTextOid:
    case kNumericOid:
    case kBoolOid:
    case kDateOid:
    case kTimestampOid:
    case kTimestampTzOid: return type;
    default: return kNoType;
  }
}

bool ExpressionBinder::HasRoom() {
  return ++nodes_ <= kMostExpressionNodes && CheckStack().ok();
}

// Nested constructs that each copy an operand would double it at every level.
bool ExpressionBinder::HasRoomForCopy(const JoinExpression& original) {
  return !original.Has([&](const JoinExpression& /*part*/) { return !HasRoom(); });
}

JoinExpression ExpressionBinder::Opaque(Oid type) {
  plan_.is_complete = false;
  return {.kind = ExpressionKind::kOpaque, .type = {type}};
}

JoinExpression ExpressionBinder::Condition(const PgQuery__Node& node, const JoinScope& scope,
                                           bool tells_null) {
  Bound condition = HasRoom() ? TryCondition(node, scope, tells_null) : std::nullopt;
  return condition.has_value() ? *std::move(condition) : Opaque(kBoolOid);
}

BoundExpression ExpressionBinder::TryCondition(const PgQuery__Node& node, const JoinScope& scope,
                                               bool tells_null) {
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_BOOL_EXPR: {
      const PgQuery__BoolExpr& combination = *node.bool_expr;
      if (combination.boolop == PG_QUERY__BOOL_EXPR_TYPE__NOT_EXPR) {
        return NegatedIf(true, Condition(*combination.args[0], scope, /*tells_null=*/true));
      }
      const bool is_and = combination.boolop == PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR;
      JoinExpression result{.kind = is_and ? ExpressionKind::kAnd : ExpressionKind::kOr};
      for (const PgQuery__Node* operand : ListOf(combination.n_args, combination.args)) {
        JoinExpression test = Condition(*operand, scope, tells_null);
        if (is_and) {
          result.operands.push_back(std::move(test));
        } else {
          AddAlternative(std::move(test), combination.n_args, &result);
        }
      }
      return result;
    }
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST: return TruthTest(*node.boolean_test, scope);
    case PG_QUERY__NODE__NODE_A_EXPR: return Operator(*node.a_expr, scope);
    case PG_QUERY__NODE__NODE_NULL_TEST: {
      Bound value = Value(*node.null_test->arg, scope);
      if (!value.has_value() || value->type.oid == kUnknownOid) return std::nullopt;
      return NegatedIf(node.null_test->nulltesttype != PG_QUERY__NULL_TEST_TYPE__IS_NULL,
                       Applied(ExpressionKind::kIsNull, std::move(value)));
    }
    case PG_QUERY__NODE__NODE_SUB_LINK: {
      if (node.sub_link->sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK) break;
      const std::optional<size_t> source =
          subqueries_.add_member(*node.sub_link, scope, tells_null);
      if (!source.has_value()) return std::nullopt;
      return JoinExpression{.kind = ExpressionKind::kMember, .column = {.source = *source}};
    }
    default: break;
  }
  Bound value = Value(node, scope);
  return value.has_value() && Convert(&*value, kBoolOid) ? value : std::nullopt;
}

BoundExpression ExpressionBinder::TruthTest(const PgQuery__BooleanTest& test,
                                            const JoinScope& scope) {
  const bool is_not_true = test.booltesttype == PG_QUERY__BOOL_TEST_TYPE__IS_NOT_TRUE;
  const bool is_not_false = test.booltesttype == PG_QUERY__BOOL_TEST_TYPE__IS_NOT_FALSE;
  const bool of_false = is_not_false || test.booltesttype == PG_QUERY__BOOL_TEST_TYPE__IS_FALSE;
  if (!of_false && !is_not_true && test.booltesttype != PG_QUERY__BOOL_TEST_TYPE__IS_TRUE) {
    return std::nullopt;
  }
  Bound operand = NegatedIf(of_false, Condition(*test.arg, scope, /*tells_null=*/of_false));
  return NegatedIf(is_not_true || is_not_false,
                   Applied(ExpressionKind::kIsTrue, std::move(operand)));
}

BoundExpression ExpressionBinder::Operator(const PgQuery__AExpr& expression,
                                           const JoinScope& scope) {
  if (expression.lexpr == nullptr || expression.rexpr == nullptr ||
      !IsBuiltinOperator(expression)) {
    return std::nullopt;
  }
  const PgQuery__Node& left = *expression.lexpr;
  const PgQuery__Node& right = *expression.rexpr;
  switch (expression.kind) {
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP: {
      const std::optional<Comparison> op = ComparisonOf(OperatorOf(expression));
      return op.has_value() ? Compare(left, *op, right, scope) : std::nullopt;
    }
    case PG_QUERY__A__EXPR__KIND__AEXPR_IN: return InList(expression, scope);
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN: {
      Bound above = Compare(left, Comparison::kGreaterOrEqual, *right.list->items[0], scope);
      Bound below = Compare(left, Comparison::kLessOrEqual, *right.list->items[1], scope);
      return NegatedIf(expression.kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN,
                       Applied(ExpressionKind::kAnd, std::move(above), std::move(below)));
    }
    case PG_QUERY__A__EXPR__KIND__AEXPR_DISTINCT:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_DISTINCT: {
      Bound equal = Compare(left, Comparison::kEqual, right, scope);
      if (!equal.has_value() || !HasRoomForCopy(*equal)) return std::nullopt;
      Bound both_null =
          Applied(ExpressionKind::kAnd, Applied(ExpressionKind::kIsNull, equal->operands[0]),
                  Applied(ExpressionKind::kIsNull, equal->operands[1]));
      return NegatedIf(
          expression.kind == PG_QUERY__A__EXPR__KIND__AEXPR_DISTINCT,
          Applied(ExpressionKind::kOr, Applied(ExpressionKind::kIsTrue, std::move(equal)),
                  std::move(both_null)));
    }
    default: return std::nullopt;
  }
}

void ExpressionBinder::AddAlternative(JoinExpression test, size_t count, JoinExpression* any) {
  // A list copies its operand, so only a small test may become one.
  size_t size = 0;
  const auto is_beyond_limit = [&](const JoinExpression& /*part*/) {
    return ++size > kMostNodesOfCopiedTest;
  };
  const bool may_be_listed = count >= kFewestListedTests && !test.Has(is_beyond_limit);
  Bound list = may_be_listed ? AsAnyBetween(test, plan_) : std::nullopt;
  JoinExpression* const last = any->operands.empty() ? nullptr : &any->operands.back();
  if (!list.has_value() || last == nullptr || last->kind != ExpressionKind::kAnyBetween ||
      last->operands[0] != list->operands[0] || last->operands[1] != list->operands[1]) {
    any->operands.push_back(std::move(list).value_or(std::move(test)));
    nodes_before_list_ = nodes_;
    return;
  }
  last->operands.push_back(std::move(list->operands.back()));
  nodes_ -= std::min(nodes_ - nodes_before_list_, kMostNodesOfListedTest);
}

BoundExpression ExpressionBinder::InList(const PgQuery__AExpr& expression, const JoinScope& scope) {
  if (expression.rexpr->node_case != PG_QUERY__NODE__NODE_LIST) return std::nullopt;
  const PgQuery__List& list = *expression.rexpr->list;
  JoinExpression any{.kind = ExpressionKind::kOr};
  for (const PgQuery__Node* item : ListOf(list.n_items, list.items)) {
    Bound equal = Compare(*expression.lexpr, Comparison::kEqual, *item, scope);
    if (!equal.has_value()) return std::nullopt;
    // For other types, a list's common type is not that of each comparison.
    const Oid family = FamilyOf(equal->operands[0].type.oid);
    if (family != kInt8Oid && family != kTextOid) return std::nullopt;
    AddAlternative(*std::move(equal), list.n_items, &any);
  }
  return NegatedIf(OperatorOf(expression) != "=",
                   std::move(any.operands.size() == 1 ? any.operands.front() : any));
}

BoundExpression ExpressionBinder::Compare(const PgQuery__Node& left, Comparison op,
                                          const PgQuery__Node& right, const JoinScope& scope) {
  Bound first = Value(left, scope);
  return Compare(std::move(first), op, Value(right, scope));
}

BoundExpression ExpressionBinder::Compare(Bound left, Comparison op, Bound right) {
  Bound result = Applied(ExpressionKind::kCompare, std::move(left), std::move(right));
  if (!result.has_value()) return std::nullopt;
  result->op = op;
  return Align(&result->operands.front(), &result->operands.back()) ? result : std::nullopt;
}

bool ExpressionBinder::Align(JoinExpression* a, JoinExpression* b) {
  const bool converts_a =
      a->type.oid == kUnknownOid ||
      (b->type.oid != kUnknownOid && RankOfNumber(a->type.oid) < RankOfNumber(b->type.oid));
  JoinExpression* const converted = converts_a ? a : b;
  const Oid other = (converts_a ? b : a)->type.oid;
  return Convert(converted, converted->type.oid == kUnknownOid ? other : FamilyOf(other));
}

// Makes the value comparable with those of the type, as an implicit cast does.
bool ExpressionBinder::Convert(JoinExpression* value, Oid type) {
  const Oid from = value->type.oid;
  if (FamilyOf(type) == kNoType || (from == kOidOid && !IsKeyType(type))) return false;
  if (FamilyOf(from) == FamilyOf(type)) return true;
  if (from != kUnknownOid && (RankOfNumber(from) == 0 || RankOfNumber(from) > RankOfNumber(type))) {
    return false;
  }
  if (value->kind != ExpressionKind::kConstant) {
    JoinExpression cast{.kind = ExpressionKind::kCast, .type = {type}};
    cast.operands.push_back(std::move(*value));
    *value = std::move(cast);
    return true;
  }
  JoinPlan::Constant& constant = plan_.constants[value->index];
  constant.type = value->type = {type == kVarcharOid ? Oid{kTextOid} : type};
  if (from == kUnknownOid && constant.node->node_case == PG_QUERY__NODE__NODE_PARAM_REF) {
    plan_.parameters[constant.node->param_ref->number - 1] = constant.type.oid;
  }
  return true;
}

}  // namespace varve::sql
