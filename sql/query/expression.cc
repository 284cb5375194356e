#include "sql/query/expression.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/limits/limits.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/scalar_function.h"
#include "sql/tables/system/object_names.h"
#include "sql/values/literal.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

// Larger values are computed by the general engine, under its memory limit.
constexpr int32_t kLargestComputedBytes = 16 << 10;

class Evaluator {
 public:
  Evaluator(const StatementContext& context, const ParameterValues& parameters)
      : context_(context), parameters_(parameters) {}

  absl::StatusOr<bool> Run(const PgQuery__Node& node, PgType* type, Row* row, size_t place) {
    switch (node.node_case) {
      case PG_QUERY__NODE__NODE_A_CONST: return Constant(*node.a_const, type, row, place);
      case PG_QUERY__NODE__NODE_PARAM_REF: return Parameter(*node.param_ref, type, row, place);
      case PG_QUERY__NODE__NODE_TYPE_CAST: return Cast(*node.type_cast, type, row, place);
      case PG_QUERY__NODE__NODE_A_EXPR: return Sign(*node.a_expr, type, row, place);
      case PG_QUERY__NODE__NODE_FUNC_CALL: return Call(*node.func_call, type, row, place);
      case PG_QUERY__NODE__NODE_SQLVALUE_FUNCTION:
        return ValueFunction(*node.sqlvalue_function, type, row, place);
      default: return false;
    }
  }

 private:
  static bool Constant(const PgQuery__AConst& constant, PgType* type, Row* row, size_t place) {
    *type = {kUnknownOid};
    if (constant.isnull) {
      row->Set(place, Datum());
      return true;
    }
    switch (constant.val_case) {
      case PG_QUERY__A__CONST__VAL_IVAL:
        *type = {kInt4Oid};
        row->Set(place, Datum::Int64(constant.ival->ival));
        return true;
      case PG_QUERY__A__CONST__VAL_FVAL: {
        // The grammar calls every number a float that is no int4.
        const std::string_view digits = constant.fval->fval;
        if (const auto integer = ParseNumber<int64_t>(digits)) {
          *type = {kInt8Oid};
          row->Set(place, Datum::Int64(*integer));
        } else {
          *type = {kUnknownOid};  // read as numeric below
          row->SetBytes(place, digits);
        }
        return true;
      }
      case PG_QUERY__A__CONST__VAL_BOOLVAL:
        *type = {kBoolOid};
        row->Set(place, Datum::Bool(constant.boolval->boolval != 0));
        return true;
      case PG_QUERY__A__CONST__VAL_SVAL:
        row->SetBytes(place, TextOf(constant.sval->sval));
        return true;
      default: return false;
    }
  }

  absl::StatusOr<bool> Parameter(const PgQuery__ParamRef& parameter, PgType* type, Row* row,
                                 size_t place) const {
    const size_t index = static_cast<size_t>(parameter.number) - 1;
    *type = {index < parameters_.types.size() && parameters_.types[index] != kNoType
                 ? parameters_.types[index]
                 : Oid{kUnknownOid}};
    if (parameters_.values == nullptr) {
      row->Set(place, Datum());
      return true;
    }
    if (index >= parameters_.values->size()) {
      return MakeErrorAt(context_.PositionOf(parameter.location), sqlstate::kUndefinedParameter,
                         StrCat("there is no parameter $", parameter.number));
    }
    row->Set(place, (*parameters_.values)[index]);
    return true;
  }

  absl::StatusOr<bool> Cast(const PgQuery__TypeCast& cast, PgType* type, Row* row, size_t place) {
    VARVE_RETURN_IF_ERROR(CheckStack());
    VARVE_ASSIGN_OR_RETURN(const PgType target, ResolveType(*cast.type_name, context_));
    if (target.oid == kBpcharOid && target.modifier > kLargestComputedBytes) return false;
    PgType from;
    VARVE_ASSIGN_OR_RETURN(const bool is_taken, Run(*cast.arg, &from, row, place));
    if (!is_taken) return false;
    *type = target;
    return Convert(from, target, CastContext::kExplicit, row, place);
  }

  absl::StatusOr<bool> Convert(const PgType& from, const PgType& to, CastContext cast, Row* row,
                               size_t place) {
    const Datum value = (*row)[place];
    if (value.is_null() || (from.oid == to.oid && to.modifier < 0)) return true;
    if (IsObjectNameType(from.oid) || IsObjectNameType(to.oid)) {
      VARVE_ASSIGN_OR_RETURN(const bool is_done,
                             CastObject(*context_.system(), from.oid, to.oid, row, place));
      if (is_done) return true;
    }
    Datum converted;
    VARVE_RETURN_IF_ERROR(
        from.oid == kUnknownOid
            ? ParseValueText(to, value.bytes(), *context_.format, &scratch_, &converted)
            : ConvertValue(from, value, to, cast, *context_.format, &scratch_, &converted));
    row->Set(place, converted);
    return true;
  }

  absl::StatusOr<bool> Sign(const PgQuery__AExpr& expression, PgType* type, Row* row,
                            size_t place) {
    if (expression.lexpr != nullptr || expression.rexpr == nullptr ||
        expression.kind != PG_QUERY__A__EXPR__KIND__AEXPR_OP) {
      return false;
    }
    const std::string_view op = OperatorOf(expression);
    if (op != "-" && op != "+") return false;
    VARVE_RETURN_IF_ERROR(CheckStack());
    VARVE_ASSIGN_OR_RETURN(const bool is_taken, Run(*expression.rexpr, type, row, place));
    if (!is_taken || op == "+") return is_taken;
    const Datum value = (*row)[place];
    if (value.is_null()) return true;
    if (value.physical() == PhysicalType::kInt64 &&
        (type->oid == kInt4Oid || type->oid == kInt8Oid || type->oid == kInt2Oid)) {
      row->Set(place, Datum::Int64(-value.int64_value()));
      return true;
    }
    if (expression.rexpr->node_case == PG_QUERY__NODE__NODE_A_CONST &&
        expression.rexpr->a_const->val_case == PG_QUERY__A__CONST__VAL_FVAL) {
      // -9223372036854775808 is no negative of an int8.
      const std::string digits = StrCat("-", value.bytes());
      if (const auto integer = ParseNumber<int64_t>(digits)) {
        *type = {kInt8Oid};
        row->Set(place, Datum::Int64(*integer));
      } else {
        row->SetBytes(place, digits);
      }
      return true;
    }
    return false;
  }

  absl::StatusOr<bool> Call(const PgQuery__FuncCall& call, PgType* type, Row* row, size_t place) {
    if (call.agg_star || call.agg_distinct || call.over != nullptr || call.n_agg_order > 0 ||
        call.agg_filter != nullptr) {
      return false;
    }
    const std::string name = AsciiStrToLower(FunctionOf(call));
    if (call.n_args == 0) {
      if (name == "now" || name == "transaction_timestamp" || name == "statement_timestamp") {
        *type = {kTimestampTzOid};
        row->Set(place, Datum::Int64(context_.format->transaction_time));
        return true;
      }
      if (name == "clock_timestamp") {
        *type = {kTimestampTzOid};
        row->Set(place, Datum::Int64(absl::ToUnixMicros(absl::Now())));
        return true;
      }
    }
    const std::span<const ScalarFunction> functions = FindScalarFunctions(name);
    if (functions.empty()) return false;
    VARVE_RETURN_IF_ERROR(CheckStack());
    std::vector<PgType> types(call.n_args);
    Row arguments(call.n_args);
    for (size_t i = 0; i < call.n_args; ++i) {
      VARVE_ASSIGN_OR_RETURN(const bool is_taken, Run(*call.args[i], &types[i], &arguments, i));
      if (!is_taken) return false;
      const Datum value = arguments[i];
      if (!value.is_null() && value.physical() == PhysicalType::kBytes &&
          value.bytes().size() > size_t{kLargestComputedBytes}) {
        return false;
      }
    }
    const ScalarFunction* function = Match(functions, types);
    if (function == nullptr) return false;
    *type = {function->result};
    for (size_t i = 0; i < types.size(); ++i) {
      VARVE_RETURN_IF_ERROR(
          Convert(types[i], {function->arguments[i]}, CastContext::kImplicit, &arguments, i)
              .status());
    }
    if (function->volatility == Volatility::kVolatile && parameters_.values == nullptr) {
      row->Set(place, Datum());  // only the type is asked for
      return true;
    }
    ColumnVector result(PhysicalOf(*type));
    VARVE_RETURN_IF_ERROR(
        CallScalarFunction(*function, *context_.system(), arguments.values(), &result));
    row->Set(place, result.at(0));
    return true;
  }

  // The first function that takes such arguments as they are, else the first that they can be
  // converted for.
  static const ScalarFunction* Match(std::span<const ScalarFunction> functions,
                                     std::span<const PgType> types) {
    const ScalarFunction* convertible = nullptr;
    for (const ScalarFunction& function : functions) {
      if (types.size() != function.arguments.size()) continue;
      bool same = true;
      bool fits = true;
      for (size_t i = 0; i < types.size(); ++i) {
        const Oid argument = function.arguments[i];
        if (argument == kAnyOid || argument == kAnyElementOid || argument == kAnyArrayOid)
          return nullptr;  // its text is the general engine's business
        same = same && (types[i].oid == argument || types[i].oid == kUnknownOid);
        fits = fits && HasCast(types[i].oid, argument, CastContext::kImplicit);
      }
      if (same) return &function;
      if (fits && convertible == nullptr) convertible = &function;
    }
    return convertible;
  }

  absl::StatusOr<bool> ValueFunction(const PgQuery__SQLValueFunction& function, PgType* type,
                                     Row* row, size_t place) const {
    std::string_view name;
    switch (function.op) {
      case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIMESTAMP:
        *type = {kTimestampTzOid};
        row->Set(place, Datum::Int64(context_.format->transaction_time));
        return true;
      case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_ROLE:
      case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_USER:
      case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_USER: name = "current_user"; break;
      case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_SESSION_USER: name = "session_user"; break;
      case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_CATALOG: name = "current_catalog"; break;
      case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_SCHEMA: name = "current_schema"; break;
      default: return false;
    }
    const auto value = context_.names->SessionFunction(name, {});
    if (!value.has_value()) return false;
    *type = value->type;
    if (value->is_null) {
      row->Set(place, Datum());
    } else {
      row->SetBytes(place, value->text);
    }
    return true;
  }

  const StatementContext& context_;
  const ParameterValues& parameters_;
  std::string scratch_;
};

}  // namespace

absl::StatusOr<PgType> ResolveType(const PgQuery__TypeName& name, const StatementContext& context) {
  std::string text(LastName(name.n_names, name.names));
  if (name.n_array_bounds > 0) text += "[]";
  const PgTypeInfo* info = FindPgType(text);
  if (info == nullptr) {
    return MakeErrorAt(context.PositionOf(name.location), sqlstate::kUndefinedObject,
                       StrCat("type \"", text, "\" does not exist"));
  }
  PgType type{info->oid};
  std::vector<int32_t> modifiers;
  for (const PgQuery__Node* node : ListOf(name.n_typmods, name.typmods)) {
    if (node->node_case == PG_QUERY__NODE__NODE_A_CONST &&
        node->a_const->val_case == PG_QUERY__A__CONST__VAL_IVAL) {
      modifiers.push_back(node->a_const->ival->ival);
    }
  }
  if (!modifiers.empty()) {
    // As the types' typmodin functions pack them.
    if (type.oid == kNumericOid) {
      type.modifier =
          4 + ((modifiers[0] << 16) | (modifiers.size() > 1 ? modifiers[1] & 0x7FF : 0));
    } else if (type.oid == kVarcharOid || type.oid == kBpcharOid) {
      VARVE_RETURN_IF_ERROR(CheckCharacterLength(modifiers[0]));
      type.modifier = 4 + modifiers[0];
    } else {
      type.modifier = modifiers[0];
    }
  }
  return type;
}

absl::StatusOr<bool> Evaluate(const PgQuery__Node& expression, const StatementContext& context,
                              const ParameterValues& parameters, PgType* type, Row* row,
                              size_t place) {
  VARVE_ASSIGN_OR_RETURN(const bool is_taken,
                         Evaluator(context, parameters).Run(expression, type, row, place));
  if (is_taken && type->oid == kUnknownOid &&
      expression.node_case != PG_QUERY__NODE__NODE_PARAM_REF) {
    const bool is_number =
        expression.node_case == PG_QUERY__NODE__NODE_A_EXPR ||
        (expression.node_case == PG_QUERY__NODE__NODE_A_CONST && !expression.a_const->isnull &&
         expression.a_const->val_case == PG_QUERY__A__CONST__VAL_FVAL);
    if (is_number) *type = {kNumericOid};
  }
  return is_taken;
}

absl::StatusOr<bool> EvaluateFor(const PgQuery__Node& expression, const PgType& column_type,
                                 std::string_view column, const StatementContext& context,
                                 const ParameterValues& parameters, Row* row, size_t place) {
  PgType type;
  VARVE_ASSIGN_OR_RETURN(const bool is_taken,
                         Evaluate(expression, context, parameters, &type, row, place));
  if (!is_taken) return false;
  const Datum value = (*row)[place];
  if (value.is_null() || (type.oid == column_type.oid && column_type.modifier < 0)) return true;
  std::string scratch;
  Datum converted;
  if (type.oid == kUnknownOid) {
    VARVE_RETURN_IF_ERROR(
        ParseValueText(column_type, value.bytes(), *context.format, &scratch, &converted));
  } else {
    if (!HasCast(type.oid, column_type.oid, CastContext::kAssignment)) {
      return NoAssignmentCast(column, column_type, type, 0);
    }
    VARVE_RETURN_IF_ERROR(ConvertValue(type, value, column_type, CastContext::kAssignment,
                                       *context.format, &scratch, &converted));
  }
  row->Set(place, converted);
  return true;
}

}  // namespace varve::sql
