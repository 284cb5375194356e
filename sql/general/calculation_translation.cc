// Calculating with numbers and times: + - * / %.

#include "base/status.h"
#include "sql/general/number_functions.h"
#include "sql/general/operands.h"
#include "sql/general/translator.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// A constant other than 0 and -1, by which numbers can be divided without a second thought.
bool IsSafeDivisor(const Expression& divisor) {
  const std::optional<int64_t> number = ParseNumber<int64_t>(divisor.sql);
  return number.has_value() && *number > 0;
}

}  // namespace

absl::StatusOr<Expression> Translator::Calculate(std::string_view op, Expression left,
                                                 Expression right, int32_t location) {
  const Oid type = HigherNumber(left, right);
  Expression result = ResultOf(left, right, type, location);
  const bool divides = op == "/" || op == "%";
  if (type == kNumericOid) {
    // Constants may have any number of digits, and are calculated once.
    if (IsFixed(left) && IsFixed(right) && !divides && !(left.is_constant && right.is_constant)) {
      constexpr int32_t kMostDigits = 38;
      result.form = Form::kDecimal;
      result.scale = op == "*" ? left.scale + right.scale : std::max(left.scale, right.scale);
      if (result.scale <= kMostDigits) {
        // Both as wide as can be: DuckDB does not widen a product of narrow ones.
        const auto wide = [&](const Expression& number) {
          return StrCat("CAST(", number.sql, " AS DECIMAL(38,",
                        op == "*" ? number.scale : result.scale, "))");
        };
        result.sql = StrCat("(", wide(left), " ", op, " ", wide(right), ")");
        return result;
      }
      result.form = Form::kPlain;
      result.scale = 0;
    }
    VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), {kNumericOid}));
    VARVE_ASSIGN_OR_RETURN(right, CoerceTo(std::move(right), {kNumericOid}));
    const std::string arguments[] = {Plain(std::move(left)).sql, Plain(std::move(right)).sql};
    result.sql = CallOf(ArithmeticFunction(op, type), type, arguments, false);
    return result;
  }
  VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), {type}));
  const bool is_safe = divides && IsIntegerType(type) && IsSafeDivisor(right);
  VARVE_ASSIGN_OR_RETURN(right, CoerceTo(std::move(right), {type}));
  if ((divides && !is_safe) || !IsIntegerType(type)) {
    if (op == "%" && !IsIntegerType(type)) {
      return NoOperator(op, &left, right, location);
    }
    const std::string arguments[] = {left.sql, right.sql};
    result.sql = CallOf(ArithmeticFunction(op, type), type, arguments, false);
    return result;
  }
  result.sql = StrCat("(", left.sql, " ", op == "/" ? "//" : op, " ", right.sql, ")");
  return result;
}

absl::StatusOr<Expression> Translator::CalculateWithTime(std::string_view op, Expression left,
                                                         Expression right, int32_t location) {
  // Numbers and intervals may come first: 1 + date.
  const auto goes_second = [](const Expression& e) {
    return e.type.oid == kIntervalOid || IsNumberType(e.type.oid) || e.type.oid == kTimeOid;
  };
  if ((op == "+" || op == "*") && goes_second(left) && !goes_second(right)) {
    std::swap(left, right);
  } else if (op == "*" && IsNumberType(left.type.oid)) {
    std::swap(left, right);
  }
  const Oid a = left.type.oid;
  const Oid b = right.type.oid;
  const auto answer = [&](Oid type, std::string_view x, std::string_view y) {
    Expression result = ResultOf(left, right, type, location);
    result.sql = StrCat("(", x, " ", op, " ", y, ")");
    return result;
  };
  const bool adds = op == "+" || op == "-";
  if (a == kDateOid && IsIntegerType(b) && adds) {
    VARVE_ASSIGN_OR_RETURN(right, CoerceTo(std::move(right), {kInt4Oid}, CastContext::kAssignment));
    return answer(kDateOid, left.sql, right.sql);
  }
  if (a == kDateOid && b == kDateOid && op == "-") {
    Expression days = answer(kInt4Oid, left.sql, right.sql);
    days.sql = StrCat("CAST(", days.sql, " AS INTEGER)");
    return days;
  }
  if (a == kDateOid && b == kTimeOid && op == "+") {
    return answer(kTimestampOid, left.sql, right.sql);
  }
  if (IsTime(a) && IsTime(b) && op == "-") {
    const PgType type{a == kTimestampTzOid || b == kTimestampTzOid ? Oid{kTimestampTzOid}
                                                                   : Oid{kTimestampOid}};
    VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), type));
    VARVE_ASSIGN_OR_RETURN(right, CoerceTo(std::move(right), type));
    return CallFunction("timestamp_mi", {std::move(left), std::move(right)}, location);
  }
  if (a == kTimestampTzOid && b == kIntervalOid && adds) {
    return CallFunction(op == "+" ? "timestamptz_pl_interval" : "timestamptz_mi_interval",
                        {std::move(left), std::move(right)}, location);
  }
  if ((IsTime(a) || a == kTimeOid) && b == kIntervalOid && adds) {
    return answer(a == kDateOid ? Oid{kTimestampOid} : a, left.sql, right.sql);
  }
  if (a == kTimeOid && b == kTimeOid && op == "-") {
    Expression difference = ResultOf(left, right, kIntervalOid, location);
    difference.sql =
        StrCat("to_microseconds(date_diff('microsecond', ", right.sql, ", ", left.sql, "))");
    return difference;
  }
  if (a == kIntervalOid && b == kIntervalOid && adds) {
    return answer(kIntervalOid, left.sql, right.sql);
  }
  if (a == kIntervalOid && IsNumberType(b) && !adds) {
    return answer(kIntervalOid, left.sql, AsDouble(right));
  }
  return NoOperator(op, &left, right, location);
}

}  // namespace varve::sql
