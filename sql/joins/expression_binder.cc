#include "sql/joins/expression_binder.h"

#include "relations/comparison.h"
#include "sql/joins/checked_cast.h"
#include "sql/limits/limits.h"
#include "sql/syntax/nodes.h"

namespace varve::sql {
namespace {

using ExpressionKind = JoinExpression::Kind;
using BoundExpression = ExpressionBinder::Bound;

// Expressions are interpreted row by row, so larger ones are left to the general engine.
constexpr size_t kMostExpressionNodes = 1000;

// The type that stands for all whose values compare with those of this one; kNoType: not compared.
Oid FamilyOf(Oid type) {
  switch (type) {
    case kInt2Oid:
    case kInt4Oid: return kInt8Oid;
    case kFloat4Oid: return kFloat8Oid;
    case kVarcharOid: return kTextOid;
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

// Numbers are converted to the type of the higher rank. 0: not a number.
int RankOfNumber(Oid type) {
  switch (FamilyOf(type)) {
    case kInt8Oid: return 1;
    case kNumericOid: return 2;
    case kFloat8Oid: return 3;
    default: return 0;
  }
}

bool IsLiteralNode(const PgQuery__Node* node) {
  for (;;) {
    if (node->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) {
      node = node->type_cast->arg;
    } else if (node->node_case == PG_QUERY__NODE__NODE_A_EXPR && node->a_expr->lexpr == nullptr) {
      node = node->a_expr->rexpr;
    } else {
      return node->node_case == PG_QUERY__NODE__NODE_A_CONST ||
             node->node_case == PG_QUERY__NODE__NODE_PARAM_REF;
    }
  }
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

}  // namespace

bool IsIntegerType(Oid type) {
  return FamilyOf(type) == kInt8Oid;
}

bool ExpressionBinder::HasRoom() {
  return ++nodes_ <= kMostExpressionNodes && CheckStack().ok();
}

BoundExpression ExpressionBinder::Condition(const PgQuery__Node& node, const JoinScope& scope,
                                            bool tells_null) {
  if (!HasRoom()) return std::nullopt;
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_BOOL_EXPR: return Combination(*node.bool_expr, scope, tells_null);
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST: return TruthTest(*node.boolean_test, scope);
    case PG_QUERY__NODE__NODE_A_EXPR: return Operator(*node.a_expr, scope);
    case PG_QUERY__NODE__NODE_NULL_TEST: {
      Bound value = Value(*node.null_test->arg, scope);
      if (!value.has_value() || value->type.oid == kUnknownOid) return std::nullopt;
      return NegatedIf(node.null_test->nulltesttype != PG_QUERY__NULL_TEST_TYPE__IS_NULL,
                       Applied(ExpressionKind::kIsNull, std::move(value)));
    }
    case PG_QUERY__NODE__NODE_SUB_LINK: {
      const std::optional<size_t> source = bind_subquery_(*node.sub_link, scope, tells_null);
      if (!source.has_value()) return std::nullopt;
      return JoinExpression{.kind = ExpressionKind::kMember, .column = {.source = *source}};
    }
    default: {
      Bound value = Value(node, scope);
      return value.has_value() && value->type.oid == kBoolOid ? value : std::nullopt;
    }
  }
}

BoundExpression ExpressionBinder::Combination(const PgQuery__BoolExpr& combination,
                                              const JoinScope& scope, bool tells_null) {
  if (combination.boolop == PG_QUERY__BOOL_EXPR_TYPE__NOT_EXPR) {
    return NegatedIf(true, Condition(*combination.args[0], scope, /*tells_null=*/true));
  }
  const bool is_and = combination.boolop == PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR;
  JoinExpression result{.kind = is_and ? ExpressionKind::kAnd : ExpressionKind::kOr};
  for (const PgQuery__Node* node : ListOf(combination.n_args, combination.args)) {
    Bound operand = Condition(*node, scope, tells_null);
    if (!operand.has_value()) return std::nullopt;
    result.operands.push_back(*std::move(operand));
  }
  return result;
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
  if (expression.lexpr == nullptr || expression.rexpr == nullptr || expression.n_name != 1) {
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
      if (!equal.has_value()) return std::nullopt;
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
    any.operands.push_back(*std::move(equal));
  }
  return NegatedIf(OperatorOf(expression) != "=", std::move(any));
}

BoundExpression ExpressionBinder::Compare(const PgQuery__Node& left, Comparison op,
                                          const PgQuery__Node& right, const JoinScope& scope) {
  Bound first = Value(left, scope);
  Bound result = Applied(ExpressionKind::kCompare, std::move(first), Value(right, scope));
  if (!result.has_value()) return std::nullopt;
  result->op = op;
  JoinExpression& a = result->operands[0];
  JoinExpression& b = result->operands[1];
  const bool converts_a =
      a.type.oid == kUnknownOid ||
      (b.type.oid != kUnknownOid && RankOfNumber(a.type.oid) < RankOfNumber(b.type.oid));
  JoinExpression& converted = converts_a ? a : b;
  const Oid other = (converts_a ? b : a).type.oid;
  const Oid type = converted.type.oid == kUnknownOid ? other : FamilyOf(other);
  return Convert(&converted, type) ? result : std::nullopt;
}

// Makes the value comparable with those of the type, as an implicit cast does.
bool ExpressionBinder::Convert(JoinExpression* value, Oid type) {
  const Oid from = value->type.oid;
  if (FamilyOf(type) == kNoType) return false;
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
  JoinPlan::Constant& constant = plan_.constants[value->constant];
  constant.type = value->type = {type == kVarcharOid ? Oid{kTextOid} : type};
  if (from == kUnknownOid && constant.node->node_case == PG_QUERY__NODE__NODE_PARAM_REF) {
    plan_.parameters[constant.node->param_ref->number - 1] = constant.type.oid;
  }
  return true;
}

std::optional<JoinColumn> ExpressionBinder::Column(const PgQuery__Node& node,
                                                   const JoinScope& scope) {
  if (node.node_case != PG_QUERY__NODE__NODE_COLUMN_REF || node.column_ref->n_fields > 2) {
    return std::nullopt;
  }
  const PgQuery__ColumnRef& reference = *node.column_ref;
  const std::optional<JoinColumn> found =
      scope.Find(reference.n_fields == 2 ? StringOf(reference.fields[0]) : "",
                 LastName(reference.n_fields, reference.fields));
  if (found.has_value()) plan_.sources[found->source].references[&reference] = found->column;
  return found;
}

BoundExpression ExpressionBinder::Value(const PgQuery__Node& node, const JoinScope& scope) {
  if (!HasRoom()) return std::nullopt;
  if (IsLiteralNode(&node)) return Literal(node);
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_COLUMN_REF: {
      const std::optional<JoinColumn> column = Column(node, scope);
      if (!column.has_value()) return std::nullopt;
      const PgType type = plan_.ColumnAt(*column).type;
      if (FamilyOf(type.oid) == kNoType) return std::nullopt;
      return JoinExpression{.kind = ExpressionKind::kColumn, .type = type, .column = *column};
    }
    case PG_QUERY__NODE__NODE_TYPE_CAST: return Cast(*node.type_cast, scope);
    case PG_QUERY__NODE__NODE_COALESCE_EXPR: return Coalesce(*node.coalesce_expr, scope);
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE: {
      const PgQuery__CollateClause& collate = *node.collate_clause;
      if (collate.n_collname != 1 || StringOf(collate.collname[0]) != "C") return std::nullopt;
      Bound text = Value(*collate.arg, scope);
      return text.has_value() && Convert(&*text, kTextOid) ? text : std::nullopt;
    }
    case PG_QUERY__NODE__NODE_CASE_EXPR: {
      const std::optional<CheckedCast> checked = RecognizeCheckedCast(node);
      if (!checked.has_value()) return std::nullopt;
      Bound cast = Applied(ExpressionKind::kCheckedCast, Value(*checked->column, scope));
      if (!cast.has_value() || !IsText(cast->operands[0].type.oid)) return std::nullopt;
      cast->type = {checked->type};
      cast->takes_infinity = checked->takes_infinity;
      return cast;
    }
    default: return std::nullopt;
  }
}

BoundExpression ExpressionBinder::Literal(const PgQuery__Node& node) {
  const PgQuery__Node* inner = &node;
  const PgQuery__TypeName* cast = nullptr;  // that stands right around it
  while (inner->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) {
    cast = inner->type_cast->type_name;
    inner = inner->type_cast->arg;
  }
  if (inner->node_case == PG_QUERY__NODE__NODE_PARAM_REF) {
    const size_t place = static_cast<size_t>(inner->param_ref->number) - 1;
    if (place >= plan_.parameters.size()) return std::nullopt;
    if (cast != nullptr && plan_.parameters[place] == kNoType) {
      plan_.parameters[place] = plan_.context.resolve_type(*cast).value_or(PgType{kNoType}).oid;
    }
  } else if (inner->node_case != PG_QUERY__NODE__NODE_A_CONST) {
    return std::nullopt;  // a sign that the parser has not folded into a number
  }
  PgType type;
  Row value(1);
  if (!plan_.context.evaluate(node, {.types = plan_.parameters}, &type, &value, 0)
           .value_or(false) ||
      (type.oid != kUnknownOid && FamilyOf(type.oid) == kNoType)) {
    return std::nullopt;
  }
  plan_.constants.push_back({.node = &node, .type = type});
  return JoinExpression{
      .kind = ExpressionKind::kConstant, .type = type, .constant = plan_.constants.size() - 1};
}

// Pruning relies on every cast of a number keeping its order.
BoundExpression ExpressionBinder::Cast(const PgQuery__TypeCast& cast, const JoinScope& scope) {
  const absl::StatusOr<PgType> type = plan_.context.resolve_type(*cast.type_name);
  Bound value = Value(*cast.arg, scope);
  if (!type.ok() || !value.has_value()) return std::nullopt;
  const Oid from = FamilyOf(value->type.oid);
  const Oid to = FamilyOf(type->oid);
  if (to == kTextOid) return from == kTextOid && type->modifier < 0 ? value : std::nullopt;
  if (to == kNoType || (from != kTextOid && (from != kInt8Oid || RankOfNumber(to) == 0))) {
    return std::nullopt;
  }
  Bound result = Applied(ExpressionKind::kCast, std::move(value));
  if (result.has_value()) result->type = *type;
  return result;
}

BoundExpression ExpressionBinder::Coalesce(const PgQuery__CoalesceExpr& coalesce,
                                           const JoinScope& scope) {
  JoinExpression result{.kind = ExpressionKind::kCoalesce};
  for (const PgQuery__Node* node : ListOf(coalesce.n_args, coalesce.args)) {
    Bound operand = Value(*node, scope);
    if (!operand.has_value()) return std::nullopt;
    if (result.operands.empty()) result.type = {operand->type.oid};
    if (!Convert(&*operand, result.type.oid)) return std::nullopt;
    // Another width would change the type of the whole; bigint is the widest integer.
    if (operand->type.oid != result.type.oid && result.type.oid != kInt8Oid &&
        !IsText(result.type.oid)) {
      return std::nullopt;
    }
    result.operands.push_back(*std::move(operand));
  }
  return result;
}

}  // namespace varve::sql
