#include "sql/general/number_functions.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <string>

#include "absl/strings/str_split.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/general/called_functions.h"
#include "sql/general/function_rules.h"
#include "sql/limits/limits.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

absl::Status DivisionByZero() {
  return MakeError(sqlstate::kDivisionByZero, "division by zero");
}

absl::StatusOr<Decimal> Sign(const Decimal& a) {
  return a.ToText() == "NaN" ? a : Decimal::FromInt64(a.is_negative() ? -1 : a.is_zero() ? 0 : 1);
}

absl::StatusOr<Decimal> Root(const Decimal& a) {
  return SquareRoot(a);
}

template <Decimal (Decimal::*kCut)(int32_t) const>
absl::Status ToPlaces(const RunContext& /*run*/, std::span<const Datum> arguments,
                      ColumnVector* result) {
  constexpr int64_t kMost = 2000;
  const int64_t places = arguments.size() > 1 ? arguments[1].int64_value() : 0;
  const Decimal value = Decimal::Parse(arguments[0].bytes());
  result->AppendBytes(
      (value.*kCut)(static_cast<int32_t>(std::clamp(places, -kMost, kMost))).ToText());
  return absl::OkStatus();
}

// A quotient is rounded, so the remainder goes first.
absl::StatusOr<Decimal> WholeQuotient(const Decimal& a, const Decimal& b) {
  VARVE_ASSIGN_OR_RETURN(const Decimal remainder, Remainder(a, b));
  VARVE_ASSIGN_OR_RETURN(const Decimal quotient,
                         Divide(a.is_finite() ? Subtract(a, remainder) : a, b));
  return quotient.Truncated(0);
}

absl::StatusOr<Decimal> Apply(char op, const Decimal& a, const Decimal& b) {
  switch (op) {
    case '+': return Add(a, b);
    case '-': return Subtract(a, b);
    case '*': return Multiply(a, b);
    case '/': return Divide(a, b);
    default: return Remainder(a, b);
  }
}

// DuckDB answers an overflow with an infinity, where PostgreSQL raises an error.
absl::Status OfFloats(char sign, Oid type, double a, double b, ColumnVector* result) {
  if (sign == '/' && b == 0 && !std::isnan(a)) return DivisionByZero();
  double value = sign == '+' ? a + b : sign == '-' ? a - b : sign == '*' ? a * b : a / b;
  if (type == kFloat4Oid) value = static_cast<float>(value);
  if (std::isinf(value) && std::isfinite(a) && std::isfinite(b)) {
    return MakeError(sqlstate::kNumericValueOutOfRange, "value out of range: overflow");
  }
  result->AppendFloat64(value);
  return absl::OkStatus();
}

absl::Status OfIntegers(char op, Oid type, int64_t a, int64_t b, ColumnVector* result) {
  if (b == 0) {
    return DivisionByZero();
  }
  const int64_t least = type == kInt2Oid   ? std::numeric_limits<int16_t>::min()
                        : type == kInt4Oid ? std::numeric_limits<int32_t>::min()
                                           : std::numeric_limits<int64_t>::min();
  if (b == -1 && op == '/' && a == least) {
    return MakeError(sqlstate::kNumericValueOutOfRange,
                     StrCat(FormatType({type}), " out of range"));
  }
  result->AppendInt64(b == -1 ? (op == '/' ? -a : 0) : (op == '/' ? a / b : a % b));
  return absl::OkStatus();
}

// Numbers with blanks between them.
template <typename Take>
void EachNumber(std::string_view numbers, const Take& take) {
  while (!numbers.empty()) {
    const size_t end = std::min(numbers.find(' '), numbers.size());
    take(Decimal::Parse(numbers.substr(0, end)));
    numbers.remove_prefix(std::min(end + 1, numbers.size()));
  }
}

constexpr auto kNumericRules = std::to_array<FunctionRule>({
    {"numeric_uminus", "n", kNumericOid, "", kAllDigits, OfNumerics<&Decimal::Negated>},
    {"abs", "n", kNumericOid, "", kAllDigits, OfNumerics<&Decimal::Absolute>},
    {"floor", "n", kNumericOid, "", kAllDigits, OfNumerics<&Decimal::Floor>},
    {"ceil", "n", kNumericOid, "", kAllDigits, OfNumerics<&Decimal::Ceiling>},
    {"ceiling", "n", kNumericOid, "", kAllDigits, OfNumerics<&Decimal::Ceiling>},
    {"sign", "n", kNumericOid, "", kAllDigits, OfNumerics<Sign>},
    {"sqrt", "n", kNumericOid, "", kAllDigits, OfNumerics<Root>},
    {"div", "nn", kNumericOid, "", kAllDigits, OfNumerics<WholeQuotient>},
    {"round", "n?i", kNumericOid, "", kAllDigits, ToPlaces<&Decimal::Rounded>},
    {"trunc", "n?i", kNumericOid, "", kAllDigits, ToPlaces<&Decimal::Truncated>},
});

}  // namespace

absl::Status CheckFactors(std::string_view numbers) {
  while (numbers.size() > kMaxFactorDigits) {
    const size_t length = numbers.find(' ');
    VARVE_RETURN_IF_ERROR(CheckLimit(length, kMaxFactorDigits, "digits in a numeric factor"));
    numbers.remove_prefix(length + 1);
  }
  return absl::OkStatus();
}

int64_t ArithmeticFunction(std::string_view op, Oid type) {
  const char sign = op[0];
  return FunctionNumber(StrCat("arithmetic ", op, " ", type), [&] {
    CalledFunction function{.arguments = {{type}, {type}}, .result = {type}};
    if (type == kNumericOid) {
      function.call = [sign](const RunContext&, std::span<const Datum> arguments,
                             ColumnVector* result) {
        if (sign != '+' && sign != '-') {
          VARVE_RETURN_IF_ERROR(CheckFactors(arguments[0].bytes()));
          VARVE_RETURN_IF_ERROR(CheckFactors(arguments[1].bytes()));
        }
        VARVE_ASSIGN_OR_RETURN(const Decimal value,
                               Apply(sign, Decimal::Parse(arguments[0].bytes()),
                                     Decimal::Parse(arguments[1].bytes())));
        result->AppendBytes(value.ToText());
        return absl::OkStatus();
      };
    } else if (type == kFloat4Oid || type == kFloat8Oid) {
      function.call = [sign, type](const RunContext&, std::span<const Datum> arguments,
                                   ColumnVector* result) {
        return OfFloats(sign, type, arguments[0].float64_value(), arguments[1].float64_value(),
                        result);
      };
    } else {
      function.call = [sign, type](const RunContext&, std::span<const Datum> arguments,
                                   ColumnVector* result) {
        return OfIntegers(sign, type, arguments[0].int64_value(), arguments[1].int64_value(),
                          result);
      };
    }
    return function;
  });
}

std::span<const FunctionRule> NumericRules() {
  return kNumericRules;
}

int64_t NumericSumFunction() {
  static const int64_t number = FunctionNumber("sum of numerics", [] {
    return CalledFunction{
        .arguments = {{kTextOid}},
        .result = {kNumericOid},
        .call = [](const RunContext&, std::span<const Datum> arguments, ColumnVector* result) {
          Decimal sum;
          EachNumber(arguments[0].bytes(), [&](const Decimal& value) { sum = Add(sum, value); });
          result->AppendBytes(sum.ToText());
          return absl::OkStatus();
        }};
  });
  return number;
}

int64_t NumericSpreadFunction(std::string_view name) {
  const bool is_sample = name.ends_with("samp");
  const bool is_root = name.starts_with("stddev");
  return FunctionNumber(StrCat("spread ", name), [&] {
    return CalledFunction{
        .arguments = {{kTextOid}},
        .result = {kNumericOid},
        .call = [is_sample, is_root](const RunContext&, std::span<const Datum> arguments,
                                     ColumnVector* result) {
          VARVE_RETURN_IF_ERROR(CheckFactors(arguments[0].bytes()));
          // (n Σx² - (Σx)²) / (n (n - 1)), or n² below for all there are.
          int64_t count = 0;
          Decimal sum;
          Decimal squares;
          EachNumber(arguments[0].bytes(), [&](const Decimal& value) {
            ++count;
            sum = Add(sum, value);
            squares = Add(squares, Multiply(value, value));
          });
          if (is_sample && count < 2) {
            result->AppendNull();
            return absl::OkStatus();
          }
          const Decimal n = Decimal::FromInt64(count);
          const Decimal spread = Subtract(Multiply(n, squares), Multiply(sum, sum));
          if (spread.is_zero()) {
            result->AppendBytes("0");
            return absl::OkStatus();
          }
          VARVE_ASSIGN_OR_RETURN(
              Decimal answer,
              Divide(spread, Multiply(n, Decimal::FromInt64(is_sample ? count - 1 : count))));
          if (is_root) {
            VARVE_ASSIGN_OR_RETURN(answer, SquareRoot(answer, answer.scale()));
          }
          result->AppendBytes(answer.ToText());
          return absl::OkStatus();
        }};
  });
}

int64_t FloatSpreadFunction(std::string_view name) {
  const bool is_sample = name.ends_with("samp");
  const bool is_root = name.starts_with("stddev");
  return FunctionNumber(StrCat("spread of floats ", name), [&] {
    return CalledFunction{
        .arguments = {{kTextOid}},
        .result = {kFloat8Oid},
        .call = [is_sample, is_root](const RunContext&, std::span<const Datum> arguments,
                                     ColumnVector* result) {
          // Youngs and Cramer: the sum, and the squares of distances from the mean so far.
          double count = 0;
          double sum = 0;
          double squares = 0;
          for (const absl::string_view text : absl::StrSplit(ToAbsl(arguments[0].bytes()), ' ')) {
            const double value = ParseNumber<double>(FromAbsl(text)).value_or(NAN);
            ++count;
            sum += value;
            if (!std::isfinite(value)) squares = NAN;
            if (count > 1) {
              const double distance = value * count - sum;
              squares += distance * distance / (count * (count - 1));
            }
          }
          if (is_sample && count < 2) {
            result->AppendNull();
            return absl::OkStatus();
          }
          const double spread = squares / (is_sample ? count - 1 : count);
          result->AppendFloat64(is_root ? std::sqrt(spread) : spread);
          return absl::OkStatus();
        }};
  });
}

}  // namespace varve::sql
