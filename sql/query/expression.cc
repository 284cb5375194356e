#include "sql/query/expression.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/general/expression.h"
#include "sql/limits/limits.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"
#include "sql/syntax/type_resolution.h"
#include "sql/tables/scalar_function.h"
#include "sql/tables/system/object_names.h"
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
  absl::StatusOr<bool> Constant(const PgQuery__AConst& constant, PgType* type, Row* row,
                                size_t place) {
    const std::optional<Literal> literal = ReadLiteral(constant);
    if (!literal.has_value()) return false;
    *type = {literal->type};
    row->Set(place, literal->value);
    if (literal->type != kNumericOid) return true;
    return Convert({kUnknownOid}, *type, CastContext::kImplicit, row, place);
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
            ? ConvertLiteral(value.bytes(), to, cast, *context_.format, &scratch_, &converted)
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
    if (!is_taken || !IsIntegerType(type->oid)) return false;
    const Datum value = (*row)[place];
    if (value.is_null() || op == "+") return true;
    // These have no opposite in their types.
    const int64_t number = value.int64_value();
    if (number == INT16_MIN || number == INT32_MIN || number == INT64_MIN) return false;
    row->Set(place, Datum::Int64(-number));
    return true;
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
  absl::StatusOr<PgType> type = ResolveTypeName(name);
  if (type.ok()) return type;
  SqlError error = SqlErrorOf(type.status());
  error.position = context.PositionOf(name.location);
  return error.ToStatus();
}

absl::StatusOr<bool> Evaluate(const PgQuery__Node& expression, const StatementContext& context,
                              const ParameterValues& parameters, PgType* type, Row* row,
                              size_t place) {
  return Evaluator(context, parameters).Run(expression, type, row, place);
}

absl::StatusOr<bool> EvaluateFor(const PgQuery__Node& expression, const PgType& column_type,
                                 std::string_view column, const StatementContext& context,
                                 const ParameterValues& parameters, Row* row, size_t place) {
  PgType type{kUnknownOid};
  // A numeric has no negative zero, and clients write the floats of inlined rows as numbers.
  const bool is_float = (column_type.oid == kFloat4Oid || column_type.oid == kFloat8Oid) &&
                        expression.node_case == PG_QUERY__NODE__NODE_A_CONST &&
                        expression.a_const->val_case == PG_QUERY__A__CONST__VAL_FVAL;
  if (is_float) {
    row->SetBytes(place, expression.a_const->fval->fval);
  } else {
    VARVE_ASSIGN_OR_RETURN(const bool is_taken,
                           Evaluate(expression, context, parameters, &type, row, place));
    if (!is_taken) return false;
  }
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
