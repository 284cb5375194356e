// The values of ExpressionBinder: columns, constants, casts, CASE and aggregates.

#include <algorithm>
#include <memory>
#include <string_view>

#include "relations/comparison.h"
#include "sql/general/expression.h"
#include "sql/joins/checked_cast.h"
#include "sql/joins/expression_binder.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"
#include "sql/syntax/type_resolution.h"

namespace varve::sql {
namespace {

using ValueKind = JoinExpression::Kind;
using BoundValue = ExpressionBinder::Bound;
using AggregateFunction = JoinPlan::Aggregate::Function;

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

bool IsArithmetic(const PgQuery__AExpr& expression) {
  const std::string_view op = OperatorOf(expression);
  return expression.kind == PG_QUERY__A__EXPR__KIND__AEXPR_OP && expression.n_name == 1 &&
         expression.lexpr != nullptr && (op == "+" || op == "-" || op == "*");
}

bool IsPlainAggregateCall(const PgQuery__FuncCall& call) {
  return !call.agg_distinct && !call.agg_within_group && !call.func_variadic &&
         call.agg_filter == nullptr && call.over == nullptr && call.n_agg_order == 0 &&
         (call.n_funcname == 1 || StringOf(call.funcname[0]) == "pg_catalog");
}

// nullopt: no such function is evaluated for these arguments.
std::optional<std::pair<AggregateFunction, Oid>> ResolveAggregate(
    const PgQuery__FuncCall& call, std::span<const JoinExpression> arguments) {
  const std::string_view name = FunctionOf(call);
  if (name == "count" && arguments.size() == (call.agg_star ? 0 : 1)) {
    return std::pair(AggregateFunction::kCount, kInt8Oid);
  }
  if (arguments.size() != (name == "string_agg" ? 2 : 1)) return std::nullopt;
  const Oid type = arguments.front().type.oid;
  if (name == "string_agg" && IsText(type) && IsText(arguments.back().type.oid)) {
    return std::pair(AggregateFunction::kStringAgg, kTextOid);
  }
  if (name == "sum" && IsIntegerType(type)) {
    return std::pair(AggregateFunction::kSum, type == kInt8Oid ? kNumericOid : kInt8Oid);
  }
  if ((name == "min" || name == "max") && FamilyOf(type) != kNoType && type != kBoolOid) {
    return std::pair(name == "min" ? AggregateFunction::kMin : AggregateFunction::kMax,
                     FamilyOf(type) == kTextOid ? Oid{kTextOid} : type);
  }
  return std::nullopt;
}

}  // namespace

BoundValue ExpressionBinder::Value(const PgQuery__Node& node, const JoinScope& scope) {
  if (!HasRoom()) return std::nullopt;
  if (IsLiteralNode(&node)) return Constant(node);
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_COLUMN_REF: return Column(*node.column_ref, scope);
    case PG_QUERY__NODE__NODE_TYPE_CAST: return Cast(*node.type_cast, scope);
    case PG_QUERY__NODE__NODE_COALESCE_EXPR: return Coalesce(*node.coalesce_expr, scope);
    case PG_QUERY__NODE__NODE_CASE_EXPR: return Case(node, scope);
    case PG_QUERY__NODE__NODE_FUNC_CALL: return Aggregate(*node.func_call, scope);
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE: {
      const PgQuery__CollateClause& collate = *node.collate_clause;
      if (LastName(collate.n_collname, collate.collname) != "C") return std::nullopt;
      Bound text = Output(*collate.arg, scope);
      return text.has_value() && IsText(text->type.oid) ? text : std::nullopt;
    }
    case PG_QUERY__NODE__NODE_A_EXPR:
      if (IsArithmetic(*node.a_expr)) return Arithmetic(*node.a_expr, scope);
      break;
    case PG_QUERY__NODE__NODE_SUB_LINK:
      if (node.sub_link->sub_link_type != PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK) break;
      return ScalarSubquery(*node.sub_link->subselect);
    case PG_QUERY__NODE__NODE_BOOL_EXPR:
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST:
    case PG_QUERY__NODE__NODE_NULL_TEST: break;
    default: return std::nullopt;
  }
  return TryCondition(node, scope, /*tells_null=*/true);
}

BoundValue ExpressionBinder::Output(const PgQuery__Node& node, const JoinScope& scope) {
  Bound value = Value(node, scope);
  const bool lacks_type = value.has_value() && value->type.oid == kUnknownOid;
  return !lacks_type || Convert(&*value, kTextOid) ? value : std::nullopt;
}

BoundValue ExpressionBinder::Column(const PgQuery__ColumnRef& reference, const JoinScope& scope) {
  if (reference.n_fields > 2) return std::nullopt;
  const JoinExpression* const found =
      scope.Find(reference.n_fields == 2 ? StringOf(reference.fields[0]) : "",
                 LastName(reference.n_fields, reference.fields));
  if (found == nullptr || found->kind == ValueKind::kOpaque) return std::nullopt;
  if (found->kind == ValueKind::kColumn) {
    plan_.sources[found->column.source].references[&reference] = found->column.column;
    return *found;
  }
  return HasRoomForCopy(*found) ? Bound(*found) : std::nullopt;
}

BoundValue ExpressionBinder::Constant(const PgQuery__Node& node) {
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
      .kind = ValueKind::kConstant, .type = type, .index = plan_.constants.size() - 1};
}

std::unique_ptr<GeneralQuery> ExpressionBinder::PlanIndependent(const PgQuery__Node& query) const {
  // It is evaluated once more if the general engine takes over, so it must have no effect.
  const auto is_function = [](const PgQuery__FuncCall& call) {
    const std::string_view name = FunctionOf(call);
    return name != "count" && name != "min" && name != "max" && name != "sum" &&
           name != "string_agg";
  };
  if (query.node_case != PG_QUERY__NODE__NODE_SELECT_STMT || subqueries_.may_read_with(query) ||
      std::ranges::count(plan_.parameters, kNoType) > 0 ||
      AnyMessage<PgQuery__FuncCall>(query.base, pg_query__func_call__descriptor, is_function)) {
    return nullptr;
  }
  return plan_.context.plan_subquery(*query.select_stmt, plan_.parameters);
}

BoundValue ExpressionBinder::ScalarSubquery(const PgQuery__Node& query) {
  std::shared_ptr<const GeneralQuery> planned = PlanIndependent(query);
  if (planned == nullptr || planned->columns().size() != 1) return std::nullopt;
  const PgType type = planned->columns().front().type;
  plan_.constants.push_back({.type = type, .subquery = std::move(planned)});
  return JoinExpression{
      .kind = ValueKind::kConstant, .type = type, .index = plan_.constants.size() - 1};
}

// Pruning relies on every cast of a number keeping its order.
BoundValue ExpressionBinder::Cast(const PgQuery__TypeCast& cast, const JoinScope& scope) {
  const absl::StatusOr<PgType> type = plan_.context.resolve_type(*cast.type_name);
  Bound value = Value(*cast.arg, scope);
  if (!type.ok() || !value.has_value() || FamilyOf(type->oid) == kNoType) return std::nullopt;
  const Oid from = value->type.oid;
  const bool is_between_texts = IsText(from) && (type->oid == kTextOid || type->oid == kVarcharOid);
  if ((from == type->oid || is_between_texts) && type->modifier < 0) {
    value->type = *type;
    return value;
  }
  const bool is_of_number = (IsIntegerType(from) || from == kNumericOid) && IsNumberType(type->oid);
  if (!is_of_number && (!IsText(from) || FamilyOf(type->oid) == kTextOid)) return std::nullopt;
  JoinExpression result{.kind = ValueKind::kCast, .type = *type};
  result.operands.push_back(*std::move(value));
  return result;
}

BoundValue ExpressionBinder::Arithmetic(const PgQuery__AExpr& expression, const JoinScope& scope) {
  JoinExpression result{.kind = ValueKind::kArithmetic, .arithmetic = OperatorOf(expression)[0]};
  for (const PgQuery__Node* node : {expression.lexpr, expression.rexpr}) {
    Bound operand = Value(*node, scope);
    // Products of numerics have limits that the general engine checks.
    if (!operand.has_value() || (!IsIntegerType(operand->type.oid) &&
                                 (operand->type.oid != kNumericOid || result.arithmetic == '*'))) {
      return std::nullopt;
    }
    result.operands.push_back(*std::move(operand));
  }
  JoinExpression* const operands[] = {&result.operands.front(), &result.operands.back()};
  const std::optional<PgType> type = Unify(operands);
  if (!type.has_value()) return std::nullopt;
  result.type = {type->oid};
  return result;
}

BoundValue ExpressionBinder::Case(const PgQuery__Node& node, const JoinScope& scope) {
  if (const std::optional<CheckedCast> checked = RecognizeCheckedCast(node)) {
    Bound text = Value(*checked->column, scope);
    if (!text.has_value() || !IsText(text->type.oid)) return std::nullopt;
    return JoinExpression{.kind = ValueKind::kCheckedCast,
                          .type = {checked->type},
                          .operands = {*std::move(text)},
                          .takes_infinity = checked->takes_infinity};
  }
  const PgQuery__CaseExpr& choice = *node.case_expr;
  JoinExpression result{.kind = ValueKind::kCase};
  for (const PgQuery__Node* arm : ListOf(choice.n_args, choice.args)) {
    const PgQuery__CaseWhen& when = *arm->case_when;
    Bound condition = choice.arg == nullptr
                          ? Condition(*when.expr, scope)
                          : Compare(*choice.arg, Comparison::kEqual, *when.expr, scope);
    Bound value = Value(*when.result, scope);
    if (!condition.has_value() || !value.has_value()) return std::nullopt;
    result.operands.push_back(*std::move(condition));
    result.operands.push_back(*std::move(value));
  }
  static const DefaultExpression& null = *new DefaultExpression(*DefaultExpression::Parse("NULL"));
  Bound otherwise = Value(choice.defresult != nullptr ? *choice.defresult : *null.node, scope);
  if (!otherwise.has_value()) return std::nullopt;
  result.operands.push_back(*std::move(otherwise));
  // The value of ELSE goes first when a type is chosen for all.
  std::vector<JoinExpression*> values = {&result.operands.back()};
  for (size_t i = 1; i < result.operands.size(); i += 2) values.push_back(&result.operands[i]);
  const std::optional<PgType> type = Unify(values);
  if (!type.has_value()) return std::nullopt;
  result.type = *type;
  return result;
}

BoundValue ExpressionBinder::Coalesce(const PgQuery__CoalesceExpr& coalesce,
                                      const JoinScope& scope) {
  JoinExpression result{.kind = ValueKind::kCoalesce};
  for (const PgQuery__Node* node : ListOf(coalesce.n_args, coalesce.args)) {
    Bound operand = Value(*node, scope);
    if (!operand.has_value()) return std::nullopt;
    result.operands.push_back(*std::move(operand));
  }
  std::vector<JoinExpression*> values;
  for (JoinExpression& operand : result.operands) values.push_back(&operand);
  const std::optional<PgType> type = Unify(values);
  if (!type.has_value()) return std::nullopt;
  result.type = *type;
  return result;
}

std::optional<PgType> ExpressionBinder::Unify(std::span<JoinExpression* const> values) {
  PgType type = values.front()->type;
  for (const JoinExpression* value : values) {
    const std::optional<Oid> common = CommonTypeOf(type.oid, value->type.oid);
    if (!common.has_value()) return std::nullopt;
    if (value->type != type) type = {*common};
  }
  if (type.oid == kUnknownOid) type = {kTextOid};
  // A text that becomes a name is cut.
  const auto converts = [&](JoinExpression* value) {
    return (type.oid != kNameOid || !IsText(value->type.oid) || value->type.oid == kNameOid) &&
           Convert(value, type.oid);
  };
  return std::ranges::all_of(values, converts) ? std::optional(type) : std::nullopt;
}

BoundValue ExpressionBinder::Aggregate(const PgQuery__FuncCall& call, const JoinScope& scope) {
  if (!allows_aggregates_ || !IsPlainAggregateCall(call)) return std::nullopt;
  std::vector<JoinExpression> arguments;
  allows_aggregates_ = false;
  for (const PgQuery__Node* node : ListOf(call.n_args, call.args)) {
    arguments.push_back(Output(*node, scope).value_or(JoinExpression{.kind = ValueKind::kOpaque}));
  }
  allows_aggregates_ = true;
  const auto resolved = ResolveAggregate(call, arguments);
  if (!resolved.has_value() ||
      std::ranges::count(arguments, ValueKind::kOpaque, &JoinExpression::kind) > 0) {
    return std::nullopt;
  }
  const PgType type{resolved->second};
  plan_.aggregates.push_back(
      {.function = resolved->first, .arguments = std::move(arguments), .type = type});
  return JoinExpression{
      .kind = ValueKind::kAggregate, .type = type, .index = plan_.aggregates.size() - 1};
}

}  // namespace varve::sql
