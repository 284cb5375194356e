#include "sql/general/coercion.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "absl/strings/str_replace.h"
#include "absl/strings/substitute.h"
#include "base/status.h"
#include "base/temporal.h"
#include "base/text.h"
#include "sql/general/decimal.h"
#include "sql/general/duckdb_values.h"
#include "sql/limits/limits.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/scalar_function.h"
#include "sql/values/array_text.h"
#include "sql/values/sort_key.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Digits that a DECIMAL holds.
constexpr size_t kMostDigits = 38;

std::string CastTo(std::string_view sql, std::string_view type) {
  return StrCat("CAST(", sql, " AS ", type, ")");
}

// A cast as PostgreSQL does it, by its functions.
std::string CalledCast(const Expression& expression, const PgType& from, const PgType& to,
                       CastContext cast) {
  const int64_t number = FunctionNumber(
      StrCat("cast ", from.oid, " ", to.oid, " ", to.modifier, " ", static_cast<int>(cast)), [&] {
        return CalledFunction{
            .arguments = {from},
            .result = to,
            .call = [from, to, cast](const RunContext& run, std::span<const Datum> arguments,
                                     ColumnVector* result) {
              std::string scratch;
              Datum value;
              VARVE_RETURN_IF_ERROR(
                  ConvertValue(from, arguments[0], to, cast, run.format, &scratch, &value));
              result->Append(value);
              return absl::OkStatus();
            }};
      });
  // Times with a zone, and "now", depend on the session.
  const auto depends = [](Oid type) { return type == kTimestampTzOid || type == kTimeTzOid; };
  return CallOf(number, to.oid, std::span(&expression.sql, 1),
                expression.is_constant && (depends(from.oid) || depends(to.oid)));
}

// Calls regclassin, regtypeout, … of pg_catalog.
std::string CalledReg(const Expression& expression, Oid type, std::string_view direction) {
  const std::string name = StrCat(FindPgType(type)->name, direction);
  const std::span<const ScalarFunction> found = FindScalarFunctions(name);
  if (found.empty()) {
    return expression.sql;
  }
  const ScalarFunction& function = found.front();
  const int64_t number = FunctionNumber(StrCat("system ", name), [&] {
    return CalledFunction{
        .arguments = {{function.arguments[0]}},
        .result = {function.result},
        .asks_system = true,
        .call = [&function](const RunContext& run, std::span<const Datum> arguments,
                            ColumnVector* result) {
          static const SystemContext& empty = *new SystemContext;
          return CallScalarFunction(function, run.system == nullptr ? empty : *run.system,
                                    arguments, result);
        }};
  });
  return CallOf(number, function.result, std::span(&expression.sql, 1), expression.is_constant);
}

Expression Retyped(Expression expression, const PgType& type, Form form = Form::kPlain) {
  expression.type = type;
  expression.form = form;
  expression.table = kNoType;
  expression.attribute = 0;
  return expression;
}

absl::StatusOr<Expression> CoerceUnknown(Expression expression, const PgType& to,
                                         TypeContext* context) {
  if (expression.parameter > 0) {
    const auto place = static_cast<size_t>(expression.parameter) - 1;
    if (place >= context->parameters.size()) {
      context->parameters.resize(place + 1, kNoType);
    }
    Oid& known = context->parameters[place];
    if (known == kNoType) {
      known = to.oid;
    }
    Expression result = Retyped(expression, {known});
    result.parameter = 0;
    result.sql = CastTo(StrCat("$", expression.parameter), DuckDbTypeName(known));
    return known == to.oid && to.modifier == -1
               ? result
               : Coerce(std::move(result), to, CastContext::kExplicit, context);
  }
  if (expression.is_null()) {
    Expression result = NullOf(to);
    result.location = expression.location;
    return result;
  }
  std::string scratch;
  Datum value;
  if (IsRegType(to.oid)) {
    // 'name'::regclass is looked up when the query runs.
    Expression result = Retyped(expression, to, Form::kOid);
    result.sql = QuoteLiteral(*expression.literal);
    result.sql = CalledReg(result, to.oid, "in");
    result.literal.reset();
    return result;
  }
  const absl::Status status = ConvertLiteral(*expression.literal, to, CastContext::kExplicit,
                                             context->format, &scratch, &value);
  if (!status.ok()) return AtLocation(status, expression.location);
  Expression result = ConstantOf(to, value);
  result.location = expression.location;
  return result;
}

// DuckDB's cast of a long DECIMAL to a float can be off in the last place. That of a text is not.
std::string CastToFloat(const Expression& number, Oid to) {
  const bool is_decimal = number.form == Form::kDecimal;
  return CastTo(is_decimal ? CastTo(number.sql, "VARCHAR") : number.sql, DuckDbTypeName(to));
}

// Numbers among each other, where DuckDB does it as PostgreSQL does.
std::optional<Expression> CastNumber(const Expression& number, const PgType& to) {
  const bool is_decimal = number.form == Form::kDecimal;
  const Oid from = number.type.oid;
  if (from == kNumericOid && !is_decimal) {
    return std::nullopt;
  }
  if (to.oid == kNumericOid) {
    if (from == kFloat8Oid || from == kFloat4Oid) {
      return std::nullopt;
    }
    Expression result = Retyped(number, to, Form::kDecimal);
    result.scale = is_decimal ? number.scale : 0;
    if (to.modifier >= 4) {
      // Rounds half away from zero, and refuses what is too long, as numeric(p, s) does.
      const int32_t precision = (to.modifier - 4) >> 16 & 0xffff;
      const int32_t scale = (to.modifier - 4) & 0x7ff;
      if (precision > static_cast<int32_t>(kMostDigits) || scale > precision) {
        return std::nullopt;
      }
      result.sql = CastTo(number.sql, StrCat("DECIMAL(", precision, ",", scale, ")"));
      result.scale = scale;
    }
    return result;
  }
  Expression result = Retyped(number, to);
  const bool is_float = to.oid == kFloat8Oid || to.oid == kFloat4Oid;
  result.sql = is_float ? CastToFloat(number, to.oid) : CastTo(number.sql, DuckDbTypeName(to.oid));
  return result;
}

std::optional<Expression> CastNatively(const Expression& expression, const PgType& to,
                                       const TypeContext& context) {
  const Oid from = expression.type.oid;
  const auto cast = [&] {
    Expression result = Retyped(expression, to);
    result.sql = CastTo(expression.sql, DuckDbTypeName(to.oid));
    return result;
  };
  if ((from == kInt2VectorOid && to.oid == kInt2ArrayOid) ||
      (from == kOidVectorOid && to.oid == kOidArrayOid)) {
    return Retyped(AsList(expression), to, Form::kList);
  }
  if (IsNumberType(from) && IsNumberType(to.oid)) {
    return CastNumber(expression, to);
  }
  if (IsIntegerType(from) && IsOidType(to.oid)) {
    Expression result = cast();
    result.sql = CastTo(expression.sql, "BIGINT");
    result.form = IsRegType(to.oid) ? Form::kOid : Form::kPlain;
    return result;
  }
  if (IsOidType(from) && (IsIntegerType(to.oid) || IsOidType(to.oid))) {
    Expression result = Retyped(AsOid(expression), to);
    result.form = IsRegType(to.oid) ? Form::kOid : Form::kPlain;
    if (IsIntegerType(to.oid)) {
      result.sql = CastTo(result.sql, DuckDbTypeName(to.oid));
    }
    return result;
  }
  const bool has_length = to.modifier >= 4;
  // Of these types texts are read and written alike. Blanks behind a character(n) are no part of
  // the text.
  if (IsTextType(from) && IsTextType(to.oid) && from != kBpcharOid && to.oid != kBpcharOid &&
      to.oid != kCharOid) {
    Expression result = Retyped(expression, to);
    if (has_length) {
      result.sql = StrCat("left(", expression.sql, ", ", to.modifier - 4, ")");
    }
    return result;
  }
  if (to.oid == kTextOid || (to.oid == kVarcharOid && !has_length)) {
    if (IsRegType(from)) {
      return Retyped(Plain(expression), to);
    }
    if (IsIntegerType(from) || from == kBoolOid || from == kUuidOid || from == kOidOid) {
      return cast();
    }
    if (from == kNumericOid || from == kJsonOid || from == kJsonbOid || IsArrayType(from)) {
      return Retyped(Plain(expression), to);
    }
  }
  const bool is_utc = context.format.time_zone.is_utc();
  if (to.modifier == -1 &&
      ((from == kDateOid && (to.oid == kTimestampOid || (to.oid == kTimestampTzOid && is_utc))) ||
       (from == kTimestampOid && (to.oid == kDateOid || (to.oid == kTimestampTzOid && is_utc))) ||
       (from == kTimestampTzOid && is_utc && (to.oid == kDateOid || to.oid == kTimestampOid)))) {
    return cast();
  }
  return std::nullopt;
}

// Writes an array as DuckDB reads a list. Every element is quoted, or brackets in it would count.
absl::Status AppendListText(const RunContext& /*run*/, std::span<const Datum> arguments,
                            ColumnVector* result) {
  ArrayValue array;
  VARVE_RETURN_IF_ERROR(ParseArray(arguments[0].bytes(), &array));
  if (array.dimensions.size() > 1 ||
      (!array.dimensions.empty() && array.dimensions[0].lower_bound != 1)) {
    return MakeError(
        sqlstate::kFeatureNotSupported,
        "an array with several dimensions or another lower bound than 1 is not supported here");
  }
  std::string list = "[";
  for (const std::optional<std::string>& element : array.elements) {
    if (list.size() > 1) list.push_back(',');
    list +=
        element.has_value()
            ? StrCat("\"", absl::StrReplaceAll(*element, {{"\\", "\\\\"}, {"\"", "\\\""}}), "\"")
            : "NULL";
  }
  result->AppendBytes(list + "]");
  return absl::OkStatus();
}

int64_t ListTextFunction() {
  static const int64_t number = FunctionNumber("list of array", [] {
    return CalledFunction{.arguments = {{kTextOid}}, .result = {kTextOid}, .call = AppendListText};
  });
  return number;
}

// The callee reads a list as the text of an array of its type.
std::string PassedThrough(const Expression& expression) {
  const PgType type = expression.type;
  const int64_t number = FunctionNumber(StrCat("text of ", type.oid), [&] {
    return CalledFunction{
        .arguments = {type},
        .result = type,
        .call = [](const RunContext&, std::span<const Datum> arguments, ColumnVector* result) {
          result->Append(arguments[0]);
          return absl::OkStatus();
        }};
  });
  return CallOf(number, type.oid, std::span(&expression.sql, 1), false);
}

absl::Status NoCast(const Expression& expression, const PgType& to, CastContext cast) {
  const std::string names =
      StrCat("type ", FormatType({expression.type.oid}), " to ", FormatType({to.oid}));
  return ErrorAt(expression.location,
                 cast == CastContext::kExplicit ? "42846" : sqlstate::kDatatypeMismatch,
                 StrCat("cannot cast ", names));
}

}  // namespace

bool IsRegType(Oid type) {
  return type == kRegclassOid || type == kRegtypeOid || type == kRegprocOid ||
         type == kRegprocedureOid || type == kRegnamespaceOid || type == kRegroleOid;
}

absl::Status ErrorAt(int32_t location, std::string_view state, std::string message,
                     std::string hint) {
  return MakeErrorAt(location < 0 ? 0 : kFirstLocation + location, state, std::move(message),
                     std::move(hint));
}

absl::Status AtLocation(const absl::Status& status, int32_t location) {
  SqlError error = SqlErrorOf(status);
  error.position = location < 0 ? 0 : kFirstLocation + location;
  return error.ToStatus();
}

std::string CallOf(int64_t function, Oid result, std::span<const std::string> arguments,
                   bool each_time) {
  // As constants, DuckDB would take '1 month' and '30 days' for the same expression.
  each_time |= result == kIntervalOid;
  std::string sql =
      StrCat(CallerOf(result, each_time), "(", std::string_view(&kRunMark, 1), ", ", function);
  for (const std::string& argument : arguments) {
    StrAppend(&sql, ", ", argument);
  }
  return sql + ")";
}

Expression TextConstant(std::string_view text) {
  Expression constant;
  constant.sql = QuoteLiteral(text);
  constant.type = {kTextOid};
  return constant;
}

Expression NullOf(const PgType& type) {
  Expression null;
  null.type = type;
  null.sql = CastTo("NULL", DuckDbTypeName(type.oid));
  return null;
}

Expression ConstantOf(const PgType& type, const Datum& value) {
  Expression constant;
  constant.type = type;
  const std::string_view name = DuckDbTypeName(type.oid);
  // The years that both write alike.
  constexpr int64_t kFirstDay = -719162;
  constexpr int64_t kLastDay = 2932896;
  switch (type.oid) {
    case kBoolOid: constant.sql = value.bool_value() ? "true" : "false"; break;
    case kInt4Oid:
      constant.sql = value.int64_value() < 0 ? StrCat("(", value.int64_value(), ")")
                                             : StrCat(value.int64_value());
      break;
    case kInt2Oid:
    case kInt8Oid:
    case kOidOid:
    case kXidOid:
    case kCidOid:
    case kTidOid: constant.sql = StrCat("CAST(", value.int64_value(), " AS ", name, ")"); break;
    case kByteaOid:
      constant.sql = StrCat("from_hex('", BytesToHexString(value.bytes()), "')");
      break;
    case kNumericOid: {
      const std::string_view text = value.bytes();
      const Decimal number = Decimal::Parse(text);
      const auto digits = static_cast<size_t>(
          std::count_if(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; }));
      if (number.is_finite() && digits < kMostDigits) {
        constant.form = Form::kDecimal;
        constant.scale = number.scale();
        constant.sql = StrCat("CAST('", text, "' AS DECIMAL(", digits, ",", number.scale(), "))");
      } else {
        constant.sql = QuoteLiteral(text);
      }
      break;
    }
    case kDateOid:
    case kTimestampOid:
    case kTimestampTzOid: {
      const int64_t time = value.int64_value();
      const int64_t day = type.oid == kDateOid ? time : FloorDivide(time, kMicrosPerDay);
      const bool is_finite = time != std::numeric_limits<int64_t>::max() &&
                             time != std::numeric_limits<int64_t>::min();
      if (is_finite && (day < kFirstDay || day > kLastDay)) {
        constant.sql = type.oid == kDateOid        ? StrCat("(DATE '1970-01-01' + ", day, ")")
                       : type.oid == kTimestampOid ? StrCat("make_timestamp(", time, ")")
                                                   : StrCat("make_timestamptz(", time, ")");
        break;
      }
      [[fallthrough]];
    }
    default: {
      std::string text;
      AppendValueText(type, value, FormatSettings(), &text);
      constant.sql = QuoteLiteral(text);
      if (type.oid == kIntervalOid) {
        constant.sql = CalledCast(constant, {kTextOid}, {kIntervalOid}, CastContext::kExplicit);
      } else if (name != "VARCHAR") {
        constant.sql = CastTo(constant.sql, name);
      }
    }
  }
  return constant;
}

Expression AsOid(Expression expression) {
  if (IsRegType(expression.type.oid) && expression.form != Form::kOid) {
    expression.sql = CalledReg(expression, expression.type.oid, "in");
    expression.form = Form::kOid;
  }
  return expression;
}

std::string AsDecimal(const Expression& number, int32_t scale) {
  if (number.form == Form::kDecimal && number.scale == scale) {
    return number.sql;
  }
  return CastTo(number.sql, StrCat("DECIMAL(38,", scale, ")"));
}

std::string AsDouble(const Expression& number) {
  return number.type.oid == kFloat8Oid ? number.sql : CastToFloat(number, kFloat8Oid);
}

Expression Plain(Expression expression) {
  switch (expression.form) {
    case Form::kPlain: return expression;
    case Form::kDecimal: expression.sql = CastTo(expression.sql, "VARCHAR"); break;
    case Form::kOid: expression.sql = CalledReg(expression, expression.type.oid, "out"); break;
    case Form::kRecord: expression.sql = CastTo(expression.sql, "VARCHAR"); break;
    case Form::kList: expression.sql = PassedThrough(expression); break;
  }
  expression.form = Form::kPlain;
  return expression;
}

absl::StatusOr<PgType> ArrayTypeOf(Oid element, int32_t location) {
  if (IsArrayType(element)) {
    return ErrorAt(location, sqlstate::kFeatureNotSupported,
                   "arrays of arrays are not supported here");
  }
  const PgTypeInfo* const info = FindPgType(element);
  assert(info != nullptr);
  if (info->array == kNoType) {
    return ErrorAt(location, sqlstate::kUndefinedObject,
                   StrCat("could not find array type for data type ", FormatType({element})));
  }
  return PgType{info->array};
}

Expression AsList(Expression array) {
  array.type.modifier = -1;  // it does not bind elements that are added
  if (array.form == Form::kList) {
    return array;
  }
  const PgTypeInfo* info = FindPgType(array.type.oid);
  const Oid element = info == nullptr || info->element == kNoType ? Oid{kTextOid} : info->element;
  // DuckDB has its own notations for bytes and times.
  const bool is_read_alike = DuckDbTypeName(element) == DuckDbTypeName(kTextOid) ||
                             IsNumberType(element) || IsOidType(element) || element == kBoolOid ||
                             element == kUuidOid;
  // Vectors have blanks between their numbers.
  const bool is_vector = array.type.oid == kInt2VectorOid || array.type.oid == kOidVectorOid;
  array.sql =
      CastTo(is_vector ? StrCat("string_split(nullif(", array.sql, ", ''), ' ')")
                       : CallOf(ListTextFunction(), kTextOid, std::span(&array.sql, 1), false),
             StrCat(DuckDbTypeName(is_read_alike ? element : Oid{kTextOid}), "[]"));
  if (!is_read_alike) {
    const Expression text{.sql = "part", .type = {kTextOid}};
    array.sql = StrCat("list_transform(", array.sql, ", lambda part : ",
                       CalledCast(text, text.type, {element}, CastContext::kExplicit), ")");
  }
  array.form = Form::kList;
  return array;
}

std::string OrderOf(const Expression& expression) {
  const Oid type = expression.type.oid;
  if (HasSortKey(type) && expression.form == Form::kPlain) {
    const int64_t number = FunctionNumber(StrCat("order of ", type), [&] {
      return CalledFunction{
          .arguments = {{type}},
          .result = {kByteaOid},
          .call = [type](const RunContext&, std::span<const Datum> values, ColumnVector* result) {
            VARVE_ASSIGN_OR_RETURN(const std::string key, SortKeyOf(type, values[0].bytes()));
            result->AppendBytes(key);
            return absl::OkStatus();
          }};
    });
    return CallOf(number, kByteaOid, std::span(&expression.sql, 1), false);
  }
  if (type == kRecordOid) {
    if (expression.has_loose_field) return expression.row_order;
    // The call marks the comparison for ComparesRowTexts.
    return expression.row_order.empty() ? PassedThrough(Plain(expression)) : expression.sql;
  }
  if (type == kIntervalOid) {  // DuckDB compares parts of mixed signs wrongly
    // Unlike a literal itself (CallOf), its key may be folded into a constant.
    std::string literal = CalledCast({.sql = "'"}, {kTextOid}, {type}, CastContext::kExplicit);
    literal.pop_back();
    std::string sql = expression.sql;
    if (sql.starts_with(literal))
      sql.replace(0, sql.find('('), CallerOf(type, /*each_time=*/false));
    return absl::Substitute("if(abs(epoch($0)) < 9e12, to_microseconds(epoch_us($0)), $0)", sql);
  }
  if (IsArrayType(type)) {
    const std::string list = AsList(expression).sql;
    const std::string key = OrderOf({.sql = "n", .type = {FindPgType(type)->element}});
    return key == "n" ? list : StrCat("list_transform(", list, ", lambda n : ", key, ")");
  }
  return expression.form == Form::kDecimal ? expression.sql : Plain(expression).sql;
}

std::string KeyOf(const Expression& expression) {
  const Oid type = IsArrayType(expression.type.oid) ? FindPgType(expression.type.oid)->element
                                                    : expression.type.oid;
  const bool has_key = type == kIntervalOid || type == kRecordOid ||
                       (HasSortKey(type) && expression.type.modifier == -1);
  return has_key ? OrderOf(expression) : expression.sql;
}

bool ComparesRowTexts(std::string_view sql) {
  std::string call = PassedThrough({.type = {kRecordOid}});
  call.pop_back();
  return sql.find(call) != std::string_view::npos;
}

absl::StatusOr<std::string> SortingOf(const Expression& value) {
  const Oid type = value.type.oid;
  if ((IsArrayType(type) ? FindPgType(type)->element : type) != kRecordOid) return OrderOf(value);
  if (!value.row_order.empty()) return value.row_order;
  return ErrorAt(value.location, sqlstate::kFeatureNotSupported,
                 "ordering of rows is not supported here", "List its fields.");
}

absl::StatusOr<Expression> Coerce(Expression expression, const PgType& to, CastContext cast,
                                  TypeContext* context) {
  if (cast == CastContext::kImplicit && to.modifier >= 0 && IsArrayType(to.oid)) {
    return Coerce(std::move(expression), {to.oid}, cast, context);
  }
  if (expression.is_unknown()) {
    return CoerceUnknown(std::move(expression), to, context);
  }
  if (expression.type.oid == to.oid &&
      (to.modifier == -1 || to.modifier == expression.type.modifier)) {
    return expression;
  }
  if (expression.type.oid != to.oid && !HasCast(expression.type.oid, to.oid, cast)) {
    return NoCast(expression, to, cast);
  }
  if (std::optional<Expression> converted = CastNatively(expression, to, *context)) {
    return *std::move(converted);
  }
  Expression result = Retyped(Plain(expression), to);
  result.sql = CalledCast(result, {expression.type.oid}, to, cast);
  return result;
}

absl::StatusOr<PgType> CommonType(std::span<const Expression* const> expressions,
                                  std::string_view what) {
  const Expression* first = nullptr;
  bool one_type = true;
  for (const Expression* expression : expressions) {
    if (expression->is_unknown()) {
      one_type = false;  // a modifier would cut the constant
      continue;
    }
    if (first == nullptr) {
      first = expression;
      continue;
    }
    one_type = one_type && first->type == expression->type;
    const Oid a = first->type.oid;
    const Oid b = expression->type.oid;
    const std::optional<Oid> common = CommonTypeOf(a, b);
    if (!common.has_value()) {
      return ErrorAt(
          expression->location, sqlstate::kDatatypeMismatch,
          StrCat(what, " types ", FormatType({a}), " and ", FormatType({b}), " cannot be matched"));
    }
    if (common != a) first = expression;
  }
  if (first == nullptr) {
    return PgType{kTextOid};
  }
  return one_type ? first->type : PgType{first->type.oid};
}

}  // namespace varve::sql
