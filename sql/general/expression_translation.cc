// Expressions without operators and functions: constants, casts, CASE, arrays.

#include <algorithm>
#include <cassert>
#include <utility>

#include "base/status.h"
#include "sql/general/shared_operands.h"
#include "sql/general/translator.h"
#include "sql/general/volatility.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr int kFoldedLevels = 64;

// DuckDB's binder evaluates a constant operand again at every level above it, which takes quadratic
// time. A volatile call hides that it is constant.
void StopFolding(Expression* value) {
  if (value->is_constant && !value->is_unknown() && !value->returns_set &&
      value->sql.size() > size_t{kFoldedLevels}) {
    value->sql = StrCat("(CASE WHEN random() >= 0 THEN ", value->sql, " END)");
  }
}

absl::Status CheckIsBoolean(const Expression& value, std::string_view what) {
  if (value.is_unknown() || value.type.oid == kBoolOid) return absl::OkStatus();
  return ErrorAt(value.location, sqlstate::kDatatypeMismatch,
                 StrCat("argument of ", what, " must be type boolean, not type ",
                        FormatType({value.type.oid})));
}

bool HasOnlyConstantArms(const PgQuery__CaseExpr& node) {
  const auto is_constant = [](const PgQuery__Node* value) {
    return value == nullptr || value->node_case == PG_QUERY__NODE__NODE_A_CONST;
  };
  return is_constant(node.defresult) &&
         std::all_of(node.args, node.args + node.n_args, [&](const PgQuery__Node* arm) {
           return is_constant(arm->case_when->expr) && is_constant(arm->case_when->result);
         });
}

}  // namespace

// --- Constants and parameters --------------------------------------------------------------------

absl::StatusOr<Expression> Translator::TranslateConstant(const PgQuery__AConst& constant) {
  Expression value;
  value.location = constant.location;
  const std::optional<Literal> literal = ReadLiteral(constant);
  if (!literal.has_value()) {
    return ErrorAt(constant.location, sqlstate::kFeatureNotSupported,
                   "bit strings are not supported");
  }
  if (literal->value.is_null()) {
    value.sql = "NULL";
    return value;
  }
  if (literal->value.physical() == PhysicalType::kBytes) {
    value.literal = literal->value.bytes();
    value.sql = QuoteLiteral(*value.literal);
    if (literal->type == kNumericOid) {
      VARVE_ASSIGN_OR_RETURN(value, CoerceTo(std::move(value), {kNumericOid}));
    }
  } else {
    value = ConstantOf({literal->type}, literal->value);
  }
  budget_.AddLiteral(value.sql.size());
  value.location = constant.location;
  return value;
}

absl::StatusOr<Expression> Translator::TranslateParameter(const PgQuery__ParamRef& parameter) {
  Expression value;
  value.parameter = parameter.number;
  value.location = parameter.location;
  const auto place = static_cast<size_t>(parameter.number) - 1;
  if (parameter.number < 1 || parameter.number > UINT16_MAX) {
    return ErrorAt(parameter.location, sqlstate::kUndefinedParameter,
                   StrCat("there is no parameter $", parameter.number));
  }
  if (place >= types_.parameters.size()) {
    types_.parameters.resize(place + 1, kNoType);
  }
  if (const Oid type = types_.parameters[place]; type != kNoType && type != kUnknownOid) {
    return CoerceTo(std::move(value), {type});
  }
  types_.parameters[place] = kNoType;
  value.sql = StrCat("$", parameter.number);
  return value;
}

absl::StatusOr<Expression> Translator::TranslateValueFunction(
    const PgQuery__SQLValueFunction& function) {
  const auto call = [&](std::string_view name) {
    return CallFunction(name, {}, function.location);
  };
  const auto now_as = [&](Oid type) -> absl::StatusOr<Expression> {
    VARVE_ASSIGN_OR_RETURN(Expression now, call("now"));
    if (function.typmod >= 0) {  // digits of the seconds' fraction
      int64_t unit = 1;
      for (int32_t digits = function.typmod; digits < 6; ++digits) unit *= 10;
      const int64_t rounded = (names_->TransactionTime() + unit / 2) / unit * unit;
      now = ConstantOf({kTimestampTzOid}, Datum::Int64(rounded));
    }
    return CoerceTo(std::move(now), {type}, CastContext::kExplicit);
  };
  switch (function.op) {
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_DATE: return now_as(kDateOid);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIME:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIME_N: return now_as(kTimeTzOid);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIMESTAMP: return call("now");
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIMESTAMP_N: return now_as(kTimestampTzOid);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIME:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIME_N: return now_as(kTimeOid);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIMESTAMP:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIMESTAMP_N: return now_as(kTimestampOid);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_CATALOG: return call("current_database");
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_SCHEMA: return call("current_schema");
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_SESSION_USER: return call("session_user");
    default: return call("current_user");
  }
}

// --- Several at once -----------------------------------------------------------------------------

absl::StatusOr<std::vector<Expression>> Translator::TranslateList(
    std::span<PgQuery__Node* const> nodes, Scope* scope) {
  std::vector<Expression> expressions;
  expressions.reserve(nodes.size());
  for (const PgQuery__Node* node : nodes) {
    VARVE_ASSIGN_OR_RETURN(expressions.emplace_back(), TranslateExpression(node, scope));
  }
  return expressions;
}

absl::StatusOr<PgType> Translator::Unify(std::vector<Expression>* expressions,
                                         std::string_view what) {
  std::vector<const Expression*> pointers;
  for (const Expression& expression : *expressions) {
    pointers.push_back(&expression);
  }
  VARVE_ASSIGN_OR_RETURN(const PgType type, CommonType(pointers, what));
  int32_t scale = -1;
  for (Expression& expression : *expressions) {
    const Expression before = expression;
    VARVE_ASSIGN_OR_RETURN(expression, CoerceTo(std::move(expression), type));
    Combine(before, &expression);
    // Numbers stay DECIMAL where all have one scale, as each keeps its own.
    const bool is_null = before.is_null();
    if (expression.form == Form::kDecimal && (scale == -1 || scale == expression.scale)) {
      scale = expression.scale;
    } else if (!is_null) {
      scale = -2;
    }
  }
  if (scale < 0) {
    for (Expression& expression : *expressions) {
      expression = Plain(std::move(expression));
    }
  } else {
    for (Expression& expression : *expressions) {
      if (expression.form != Form::kDecimal) {
        expression.sql = "NULL";
      }
      expression.sql = StrCat("CAST(", expression.sql, " AS DECIMAL(38,", scale, "))");
      expression.form = Form::kDecimal;
      expression.scale = scale;
    }
  }
  return type;
}

absl::StatusOr<Expression> Translator::TranslateCase(const PgQuery__CaseExpr& node, Scope* scope) {
  std::optional<Expression> subject;
  SharedOperands shared;
  if (node.arg != nullptr) {
    VARVE_ASSIGN_OR_RETURN(subject, TranslateExpression(node.arg, scope));
    const bool is_volatile = IsVolatile(*node.arg);
    if (node.n_args > 1 && (is_volatile || HasOnlyConstantArms(node)))
      shared.Share({&*subject}, is_volatile);
  }
  Expression result;
  std::vector<std::string> conditions;
  std::vector<Expression> values;
  for (const PgQuery__Node* arm : ListOf(node.n_args, node.args)) {
    const PgQuery__CaseWhen& when = *arm->case_when;
    VARVE_ASSIGN_OR_RETURN(Expression condition, TranslateExpression(when.expr, scope));
    if (subject.has_value()) {
      VARVE_ASSIGN_OR_RETURN(condition,
                             Compare("=", *subject, std::move(condition), when.location));
    } else {
      VARVE_ASSIGN_OR_RETURN(condition, CoerceTo(std::move(condition), {kBoolOid}));
    }
    Combine(condition, &result);
    conditions.push_back(std::move(condition.sql));
    VARVE_ASSIGN_OR_RETURN(values.emplace_back(), TranslateExpression(when.result, scope));
  }
  if (node.defresult != nullptr) {
    VARVE_ASSIGN_OR_RETURN(values.emplace_back(), TranslateExpression(node.defresult, scope));
  }
  // The one behind ELSE goes first when a type is chosen for all.
  const bool has_else = node.defresult != nullptr;
  std::rotate(values.begin(), values.end() - (has_else ? 1 : 0), values.end());
  VARVE_ASSIGN_OR_RETURN(result.type, Unify(&values, "CASE"));
  std::rotate(values.begin(), values.begin() + (has_else ? 1 : 0), values.end());
  result.sql = "CASE";
  for (size_t i = 0; i < values.size(); ++i) {
    Combine(values[i], &result);
    StrAppend(&result.sql,
              i < conditions.size() ? StrCat(" WHEN ", conditions[i], " THEN ") : " ELSE ",
              values[i].sql);
  }
  result.sql = shared.Around(std::move(result.sql) + " END");
  result.form = values[0].form;
  result.scale = values[0].scale;
  result.location = node.location;
  return result;
}

absl::StatusOr<Expression> Translator::TranslateArray(const PgQuery__AArrayExpr& array,
                                                      Scope* scope) {
  VARVE_ASSIGN_OR_RETURN(std::vector<Expression> elements,
                         TranslateList(ListOf(array.n_elements, array.elements), scope));
  Expression result;
  result.location = array.location;
  if (elements.empty()) {
    return ErrorAt(array.location, sqlstate::kIndeterminateDatatype,
                   "cannot determine type of empty array",
                   "Explicitly cast to the desired type, for example ARRAY[]::integer[].");
  }
  VARVE_ASSIGN_OR_RETURN(const PgType type, Unify(&elements, "ARRAY"));
  VARVE_ASSIGN_OR_RETURN(result.type, ArrayTypeOf(type.oid, array.location));
  result.form = Form::kList;
  result.sql = "[";
  for (Expression& element : elements) {
    Combine(element, &result);
    StrAppend(&result.sql, result.sql.size() == 1 ? "" : ", ", Plain(element).sql);
  }
  result.sql += "]";
  return result;
}

absl::StatusOr<Expression> Translator::TranslateIndirection(const PgQuery__AIndirection& node,
                                                            Scope* scope) {
  VARVE_ASSIGN_OR_RETURN(Expression value, TranslateExpression(node.arg, scope));
  for (const PgQuery__Node* step : ListOf(node.n_indirection, node.indirection)) {
    // What information_schema._pg_expandarray makes of the columns of a key: their numbers, x, and
    // places, n.
    if (const std::string_view field = StringOf(step);
        value.form == Form::kRecord && (field == "x" || field == "n")) {
      value.sql = StrCat("struct_extract(", value.sql, ", '", field, "')");
      value.type = {field == "x" ? kInt2Oid : kInt4Oid};
      value.form = Form::kPlain;
      continue;
    }
    // A name is also an array of characters, counted from 0.
    if (step->node_case == PG_QUERY__NODE__NODE_A_INDICES && value.type.oid == kNameOid &&
        !step->a_indices->is_slice) {
      VARVE_ASSIGN_OR_RETURN(Expression place, TranslateExpression(step->a_indices->uidx, scope));
      VARVE_ASSIGN_OR_RETURN(place, CoerceTo(std::move(place), {kInt4Oid}));
      value = Plain(std::move(value));
      Combine(place, &value);
      value.sql =
          StrCat("substring(", value.sql, ", nullif(greatest(", place.sql, ", -1), -1) + 1, 1)");
      value.type = {kCharOid};
      value.literal.reset();
      continue;
    }
    if (step->node_case == PG_QUERY__NODE__NODE_A_INDICES && value.type.oid == kJsonbOid &&
        !step->a_indices->is_slice) {
      VARVE_ASSIGN_OR_RETURN(Expression key, TranslateExpression(step->a_indices->uidx, scope));
      const CastContext cast =
          IsIntegerType(key.type.oid) ? CastContext::kExplicit : CastContext::kImplicit;
      VARVE_ASSIGN_OR_RETURN(key, CoerceTo(std::move(key), {kTextOid}, cast));
      std::vector<Expression> path = {value, std::move(key)};
      VARVE_ASSIGN_OR_RETURN(std::optional<Expression> part,
                             CallByRule("jsonb_extract_path", &path, value.location));
      assert(part.has_value());
      value = *std::move(part);
      continue;
    }
    if (step->node_case != PG_QUERY__NODE__NODE_A_INDICES || !IsArrayType(value.type.oid)) {
      return ErrorAt(value.location, sqlstate::kFeatureNotSupported,
                     "fields of rows are not supported here");
    }
    const PgQuery__AIndices& indices = *step->a_indices;
    const bool is_vector = value.type.oid == kInt2VectorOid || value.type.oid == kOidVectorOid;
    Expression result = AsList(value);
    std::string bounds[2];
    for (const bool upper : {false, true}) {
      const PgQuery__Node* index = upper ? indices.uidx : indices.lidx;
      if (index == nullptr) {
        continue;
      }
      VARVE_ASSIGN_OR_RETURN(Expression number, TranslateExpression(index, scope));
      VARVE_ASSIGN_OR_RETURN(number, CoerceTo(std::move(number), {kInt4Oid}));
      Combine(number, &result);
      // Vectors count from 0. Below the first element there is none, and none counts from the end.
      bounds[upper ? 1 : 0] = is_vector ? StrCat("(", number.sql, ") + 1") : number.sql;
    }
    if (indices.is_slice) {
      result.sql = StrCat("(", result.sql, ")[greatest(", bounds[0].empty() ? "1" : bounds[0],
                          ", 1):", bounds[1], "]");
    } else {
      result.sql =
          StrCat("list_extract(", result.sql, ", nullif(greatest(", bounds[1], ", 0), 0))");
      result.type = {FindPgType(value.type.oid)->element};
      result.form = Form::kPlain;
    }
    value = std::move(result);
  }
  return value;
}

// --- Any node ------------------------------------------------------------------------------------

absl::StatusOr<std::string> Translator::TranslateRowCondition(const PgQuery__Node& node,
                                                              Scope* scope, std::string_view what) {
  const bool was_in_condition = std::exchange(is_in_condition_, true);
  absl::StatusOr<std::string> condition = TranslateCondition(&node, scope, what);
  is_in_condition_ = was_in_condition;
  return condition;
}

absl::StatusOr<std::string> Translator::TranslateCondition(const PgQuery__Node* node, Scope* scope,
                                                           std::string_view what) {
  const bool had_aggregate = std::exchange(scope->has_aggregate, false);
  NoteTruths(*node);
  VARVE_ASSIGN_OR_RETURN(Expression condition, TranslateExpression(node, scope));
  const bool has_aggregate = std::exchange(scope->has_aggregate, had_aggregate);
  VARVE_RETURN_IF_ERROR(CheckIsBoolean(condition, what));
  if (condition.returns_set) {
    return ErrorAt(condition.location, sqlstate::kFeatureNotSupported,
                   StrCat("set-returning functions are not allowed in ", what));
  }
  if (what != "HAVING" && has_aggregate) {
    return ErrorAt(condition.location, sqlstate::kGroupingError,
                   StrCat("aggregate functions are not allowed in ", what));
  }
  if (what == "HAVING" && condition.ungrouped != nullptr && !scope->groups_by_key) {
    const Output output{.name = "", .value = condition};
    VARVE_RETURN_IF_ERROR(CheckGrouping(*scope, std::span(&output, 1)));
  }
  VARVE_ASSIGN_OR_RETURN(condition, CoerceTo(std::move(condition), {kBoolOid}));
  return condition.sql;
}

absl::StatusOr<Expression> Translator::TranslateExpression(const PgQuery__Node* node,
                                                           Scope* scope) {
  if (node == nullptr) {
    return MakeError(sqlstate::kSyntaxError, "an expression is missing");
  }
  if (const auto grouped = scope->grouped_nodes.find(node); grouped != scope->grouped_nodes.end()) {
    Expression same = grouped->second;
    same.ungrouped = nullptr;
    return scope->InGroup(std::move(same));
  }
  VARVE_RETURN_IF_ERROR(budget_.Visit(node));
  const int depth = ++expression_depth_;
  absl::StatusOr<Expression> translated = TranslateNode(*node, scope);
  --expression_depth_;
  VARVE_ASSIGN_OR_RETURN(Expression expression, std::move(translated));
  if (depth % kFoldedLevels == 0) StopFolding(&expression);
  VARVE_RETURN_IF_ERROR(budget_.CheckLength(expression.sql));
  if (scope->groups.contains(expression.sql)) expression.ungrouped = nullptr;  // as a whole
  return scope->InGroup(std::move(expression));
}

absl::StatusOr<Expression> Translator::TranslateNode(const PgQuery__Node& node, Scope* scope) {
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_COLUMN_REF: return TranslateColumn(*node.column_ref, scope);
    case PG_QUERY__NODE__NODE_A_CONST: return TranslateConstant(*node.a_const);
    case PG_QUERY__NODE__NODE_PARAM_REF: return TranslateParameter(*node.param_ref);
    case PG_QUERY__NODE__NODE_A_EXPR: return TranslateOperator(*node.a_expr, scope);
    case PG_QUERY__NODE__NODE_FUNC_CALL: return TranslateCall(*node.func_call, scope);
    case PG_QUERY__NODE__NODE_CASE_EXPR: return TranslateCase(*node.case_expr, scope);
    case PG_QUERY__NODE__NODE_SUB_LINK: return TranslateSubLink(*node.sub_link, scope);
    case PG_QUERY__NODE__NODE_A_ARRAY_EXPR: return TranslateArray(*node.a_array_expr, scope);
    case PG_QUERY__NODE__NODE_A_INDIRECTION:
      return TranslateIndirection(*node.a_indirection, scope);
    case PG_QUERY__NODE__NODE_SQLVALUE_FUNCTION:
      return TranslateValueFunction(*node.sqlvalue_function);
    case PG_QUERY__NODE__NODE_TYPE_CAST: {
      const PgQuery__TypeCast& cast = *node.type_cast;
      const absl::StatusOr<PgType> named = ResolveTypeName(*cast.type_name);
      if (!named.ok()) return AtLocation(named.status(), cast.type_name->location);
      const PgType type = *named;
      // ARRAY[]::integer[] has no other type.
      if (cast.arg->node_case == PG_QUERY__NODE__NODE_A_ARRAY_EXPR &&
          cast.arg->a_array_expr->n_elements == 0 && IsArrayType(type.oid)) {
        Expression empty = ConstantOf(type, Datum::Bytes("{}"));
        empty.location = cast.location;
        return empty;
      }
      VARVE_ASSIGN_OR_RETURN(Expression value, TranslateExpression(cast.arg, scope));
      const Expression before = value;
      if (value.location < 0) {
        value.location = cast.location;
      }
      VARVE_ASSIGN_OR_RETURN(value, CoerceTo(std::move(value), type, CastContext::kExplicit));
      Combine(before, &value);
      return value;
    }
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE: {
      const PgQuery__CollateClause& collate = *node.collate_clause;
      const std::string_view name = LastName(collate.n_collname, collate.collname);
      if (name != "C" && name != "POSIX" && name != "default" && name != "ucs_basic" &&
          name != "en_US" && name != "und-x-icu") {
        return ErrorAt(collate.location, sqlstate::kUndefinedObject,
                       StrCat("collation \"", name, "\" for encoding \"UTF8\" does not exist"));
      }
      VARVE_ASSIGN_OR_RETURN(Expression value, TranslateExpression(collate.arg, scope));
      return value.is_unknown() ? CoerceTo(std::move(value), {kTextOid}) : std::move(value);
    }
    case PG_QUERY__NODE__NODE_BOOL_EXPR: {
      const PgQuery__BoolExpr& combination = *node.bool_expr;
      const bool is_not = combination.boolop == PG_QUERY__BOOL_EXPR_TYPE__NOT_EXPR;
      const std::string_view word =
          combination.boolop == PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR ? " AND " : " OR ";
      Expression result;
      result.location = combination.location;
      result.type = {kBoolOid};
      result.sql = is_not ? "(NOT " : "(";
      for (size_t i = 0; i < combination.n_args; ++i) {
        VARVE_ASSIGN_OR_RETURN(Expression argument,
                               TranslateExpression(combination.args[i], scope));
        const Expression before = argument;
        VARVE_RETURN_IF_ERROR(CheckIsBoolean(argument, is_not ? "NOT" : Trimmed(word)));
        VARVE_ASSIGN_OR_RETURN(argument, CoerceTo(std::move(argument), {kBoolOid}));
        Combine(before, &result);
        StrAppend(&result.sql, i == 0 ? "" : word, argument.sql);
      }
      result.sql += ")";
      return result;
    }
    case PG_QUERY__NODE__NODE_NULL_TEST: {
      const bool asks_null = node.null_test->nulltesttype == PG_QUERY__NULL_TEST_TYPE__IS_NULL;
      VARVE_ASSIGN_OR_RETURN(const Expression value,
                             TranslateExpression(node.null_test->arg, scope));
      Expression result = {.type = {kBoolOid}, .location = node.null_test->location};
      Combine(value, &result);
      // Of a row: all of its fields. In its text, a NULL is nothing at all.
      result.sql =
          value.type.oid != kRecordOid || value.form != Form::kPlain
              ? StrCat("(", value.sql, asks_null ? " IS NULL)" : " IS NOT NULL)")
              : StrCat("coalesce(regexp_full_match(", value.sql,
                       asks_null
                           ? R"(, '\(,*\)'), true))"
                           : R"(, '\((("[^"]*")+|[^",]+)(,(("[^"]*")+|[^",]+))*\)'), false))");
      return result;
    }
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST: {
      VARVE_ASSIGN_OR_RETURN(Expression value, TranslateExpression(node.boolean_test->arg, scope));
      const Expression before = value;
      VARVE_ASSIGN_OR_RETURN(value, CoerceTo(std::move(value), {kBoolOid}));
      Expression result;
      result.type = {kBoolOid};
      result.location = node.boolean_test->location;
      Combine(before, &result);
      std::string_view test;
      switch (node.boolean_test->booltesttype) {
        case PG_QUERY__BOOL_TEST_TYPE__IS_TRUE: test = " IS NOT DISTINCT FROM true)"; break;
        case PG_QUERY__BOOL_TEST_TYPE__IS_NOT_TRUE: test = " IS DISTINCT FROM true)"; break;
        case PG_QUERY__BOOL_TEST_TYPE__IS_FALSE: test = " IS NOT DISTINCT FROM false)"; break;
        case PG_QUERY__BOOL_TEST_TYPE__IS_NOT_FALSE: test = " IS DISTINCT FROM false)"; break;
        case PG_QUERY__BOOL_TEST_TYPE__IS_UNKNOWN: test = " IS NULL)"; break;
        default: test = " IS NOT NULL)"; break;
      }
      result.sql = StrCat("(", value.sql, test);
      return result;
    }
    case PG_QUERY__NODE__NODE_COALESCE_EXPR:
    case PG_QUERY__NODE__NODE_MIN_MAX_EXPR: {
      const bool is_coalesce = node.node_case == PG_QUERY__NODE__NODE_COALESCE_EXPR;
      const bool is_greatest =
          !is_coalesce && node.min_max_expr->op == PG_QUERY__MIN_MAX_OP__IS_GREATEST;
      const std::string_view name = is_coalesce ? "COALESCE" : is_greatest ? "GREATEST" : "LEAST";
      VARVE_ASSIGN_OR_RETURN(
          std::vector<Expression> arguments,
          TranslateList(is_coalesce ? ListOf(node.coalesce_expr->n_args, node.coalesce_expr->args)
                                    : ListOf(node.min_max_expr->n_args, node.min_max_expr->args),
                        scope));
      Expression result;
      VARVE_ASSIGN_OR_RETURN(result.type, Unify(&arguments, name));
      result.form = arguments[0].form;
      result.scale = arguments[0].scale;
      std::string list;
      for (const Expression& argument : arguments) {
        Combine(argument, &result);
        StrAppend(&list, list.empty() ? "" : ", ", argument.sql);
      }
      result.sql = StrCat(name, "(", list, ")");
      if (is_coalesce) return result;
      const Expression element = {.sql = "a.x", .type = result.type, .form = result.form};
      VARVE_ASSIGN_OR_RETURN(const std::string key, SortingOf(element));
      if (key != element.sql) {
        result.sql = StrCat("(SELECT arg_", is_greatest ? "max" : "min", "(a.x, ", key,
                            ") FROM unnest([", list, "]) AS a(x))");
      }
      return result;
    }
    case PG_QUERY__NODE__NODE_ROW_EXPR: {
      VARVE_ASSIGN_OR_RETURN(
          const std::vector<Expression> fields,
          TranslateList(ListOf(node.row_expr->n_args, node.row_expr->args), scope));
      return RowOf(fields, node.row_expr->location);
    }
    case PG_QUERY__NODE__NODE_GROUPING_FUNC: {
      Expression result;
      result.type = {kInt4Oid};
      result.is_constant = false;
      const int depth = std::exchange(scope->aggregate_depth, 1);
      absl::StatusOr<std::vector<Expression>> arguments =
          TranslateList(ListOf(node.grouping_func->n_args, node.grouping_func->args), scope);
      scope->aggregate_depth = depth;
      VARVE_RETURN_IF_ERROR(arguments.status());
      for (const Expression& argument : *arguments) {
        StrAppend(&result.sql, result.sql.empty() ? "CAST(grouping(" : ", ", KeyOf(argument));
      }
      result.sql += ") AS INTEGER)";
      return result;
    }
    case PG_QUERY__NODE__NODE_SET_TO_DEFAULT:
      return ErrorAt(node.set_to_default->location, sqlstate::kSyntaxError,
                     "DEFAULT is not allowed in this context");
    default:
      return MakeError(sqlstate::kFeatureNotSupported, "this kind of expression is not supported");
  }
}

}  // namespace varve::sql
