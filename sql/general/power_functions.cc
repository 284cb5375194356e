// exp, ln, log and power. A numeric is correctly rounded to the scale that PostgreSQL 15 chooses.

#include <mpfr.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>

#include "absl/cleanup/cleanup.h"
#include "sql/general/function_rules.h"
#include "sql/general/number_functions.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

using Operation = void (*)(mpfr_ptr a, mpfr_ptr b);  // leaves its result in `a`
constexpr double kLog10OfE = 0.434294481903252;
constexpr double kLargestExponent = 6000;  // of e

// `whole_digits`: at least as many as the result has. That of NaN or an infinity has scale 0.
Decimal Approximate(Operation operation, const Decimal& a, const Decimal& b, double whole_digits,
                    int32_t scale) {
  constexpr int32_t kGuardDigits = 30;
  const std::string texts[] = {a.ToText(), b.ToText()};
  const auto digits = static_cast<size_t>(std::max(whole_digits, 0.0) + scale + 2 * kGuardDigits);
  const auto bits = static_cast<mpfr_prec_t>(4 * (digits + texts[0].size() + texts[1].size()));
  mpfr_t x;
  mpfr_t y;
  mpfr_inits2(bits, x, y, nullptr);
  const absl::Cleanup clear = [&] {
    mpfr_clears(x, y, nullptr);
    mpfr_free_cache2(MPFR_FREE_LOCAL_CACHE);  // or it would leak when the thread ends
  };
  mpfr_set_str(x, texts[0].c_str(), 10, MPFR_RNDN);
  mpfr_set_str(y, texts[1].c_str(), 10, MPFR_RNDN);
  operation(x, y);
  if (mpfr_nan_p(x)) return Decimal::Parse("NaN");
  if (mpfr_inf_p(x)) return Decimal::Parse(mpfr_signbit(x) ? "-Infinity" : "Infinity");
  // Rounded twice, so that an exact half is one in spite of the binary fraction.
  mpz_class unscaled = PowerOfTen(scale + kGuardDigits);
  mpfr_mul_z(x, x, unscaled.get_mpz_t(), MPFR_RNDN);
  mpfr_get_z(unscaled.get_mpz_t(), x, MPFR_RNDN);
  return Decimal(unscaled, scale + kGuardDigits)
      .Rounded(a.is_finite() && b.is_finite() ? scale : 0);
}

double ToDouble(const Decimal& number) {
  return std::strtod(number.ToText().c_str(), nullptr);
}

Decimal LnAt(const Decimal& number, int32_t scale) {
  const Operation ln = [](mpfr_ptr a, mpfr_ptr) { mpfr_log(a, a, MPFR_RNDN); };
  return Approximate(ln, number, {}, 0, scale);
}

// About the power of ten of the logarithm's first digit.
int32_t ExponentOfLn(const Decimal& number) {
  const Decimal distance = Subtract(number, Decimal::FromInt64(1));
  if (!number.is_finite() || number.is_zero() || distance.is_zero()) return 0;
  if (!Subtract(Decimal(1, 1), distance.Absolute()).is_negative()) return distance.exponent();
  return static_cast<int32_t>(std::log10(std::abs(ToDouble(LnAt(number, 10)))));
}

absl::Status NumericOverflow() {
  return MakeError(sqlstate::kNumericValueOutOfRange, "value overflows numeric format");
}

absl::Status CheckHasLogarithm(const Decimal& number) {
  if (!number.is_zero() && !number.is_negative()) return absl::OkStatus();
  return MakeError("2201E", number.is_zero() ? "cannot take logarithm of zero"
                                             : "cannot take logarithm of a negative number");
}

absl::Status UndefinedPower(bool is_of_zero) {
  return MakeError("2201F",
                   is_of_zero
                       ? "zero raised to a negative power is undefined"
                       : "a negative number raised to a non-integer power yields a complex result");
}

absl::StatusOr<Decimal> NumericExp(const Decimal& number) {
  const double value = number.is_finite() ? std::max(ToDouble(number), -kLargestExponent) : 0;
  if (value >= kLargestExponent) return NumericOverflow();
  const Operation exp = [](mpfr_ptr a, mpfr_ptr) { mpfr_exp(a, a, MPFR_RNDN); };
  return Approximate(exp, number, {}, value * kLog10OfE,
                     ScaleOfResult(static_cast<int32_t>(value * kLog10OfE), number.scale()));
}

absl::StatusOr<Decimal> NumericLn(const Decimal& number) {
  VARVE_RETURN_IF_ERROR(CheckHasLogarithm(number));
  return LnAt(number, ScaleOfResult(ExponentOfLn(number), number.scale()));
}

absl::StatusOr<Decimal> NumericLog(const Decimal& base, const Decimal& number) {
  VARVE_RETURN_IF_ERROR(CheckHasLogarithm(base));
  VARVE_RETURN_IF_ERROR(CheckHasLogarithm(number));
  const Operation log = [](mpfr_ptr a, mpfr_ptr b) {
    mpfr_log(a, a, MPFR_RNDN);
    mpfr_log(b, b, MPFR_RNDN);
    mpfr_div(a, b, a, MPFR_RNDN);
  };
  if (number.is_finite() && Subtract(base, Decimal::FromInt64(1)).is_zero()) {
    return MakeError(sqlstate::kDivisionByZero, "division by zero");
  }
  const int32_t exponent = ExponentOfLn(number) - ExponentOfLn(base);
  return Approximate(log, base, number, exponent,
                     ScaleOfResult(exponent, std::max(base.scale(), number.scale())));
}

absl::StatusOr<Decimal> NumericLog10(const Decimal& number) {
  return NumericLog(Decimal::FromInt64(10), number);
}

absl::StatusOr<Decimal> NumericPower(const Decimal& base, const Decimal& power) {
  constexpr double kMostWholeDigits = 131'072;
  const bool is_whole = !power.is_finite() || Subtract(power, power.Truncated(0)).is_zero();
  if (base.is_zero() ? power.is_negative() : base.is_negative() && !is_whole) {
    return UndefinedPower(base.is_zero());
  }
  const bool is_small = is_whole && std::abs(ToDouble(power) + 0.5) < 0x1p31;
  const Operation pow = [](mpfr_ptr a, mpfr_ptr b) { mpfr_pow(a, a, b, MPFR_RNDN); };
  if (!base.is_finite() || !power.is_finite() || base.is_zero()) {
    return Approximate(pow, base, power, 0, ScaleOfResult(0, is_small ? base.scale() : 0));
  }
  const int32_t rough = std::max(8 - ExponentOfLn(base.Absolute()), 0);
  const double ln = ToDouble(Multiply(LnAt(base.Absolute(), rough), power).Rounded(rough));
  const double digits = std::max(ln, -kLargestExponent) * kLog10OfE;
  if (is_small ? digits >= kMostWholeDigits : ln >= kLargestExponent) return NumericOverflow();
  return Approximate(pow, base, power, digits,
                     ScaleOfResult(is_small ? 0 : static_cast<int32_t>(digits),
                                   std::max(base.scale(), is_small ? 0 : power.scale())));
}

// With one argument, the base is e.
absl::Status FloatPower(const RunContext& /*run*/, std::span<const Datum> arguments,
                        ColumnVector* result) {
  const double base = arguments.size() == 2 ? arguments[0].float64_value() : 1;
  const double power = arguments.back().float64_value();
  if (base == 0 ? power < 0 : base < 0 && power > std::floor(power)) {
    return UndefinedPower(base == 0);
  }
  const double value = arguments.size() == 2 ? std::pow(base, power) : std::exp(power);
  if (std::isinf(value) && std::isfinite(base) && std::isfinite(power)) {
    return MakeError(sqlstate::kNumericValueOutOfRange, "value out of range: overflow");
  }
  result->AppendFloat64(value);
  return absl::OkStatus();
}

constexpr std::string_view kInfinite = "an overflow is an error";
constexpr auto kPowerRules = std::to_array<FunctionRule>({
    {"exp", "f", kFloat8Oid, "", kInfinite, FloatPower},
    {"power", "ff", kFloat8Oid, "", kInfinite, FloatPower},
    {"pow", "ff", kFloat8Oid, "", kInfinite, FloatPower},
    {"exp", "n", kNumericOid, "", kAllDigits, OfNumerics<NumericExp>},
    {"ln", "n", kNumericOid, "", kAllDigits, OfNumerics<NumericLn>},
    {"log", "n", kNumericOid, "", kAllDigits, OfNumerics<NumericLog10>},
    {"log10", "n", kNumericOid, "", kAllDigits, OfNumerics<NumericLog10>},
    {"log", "nn", kNumericOid, "", kAllDigits, OfNumerics<NumericLog>},
    {"power", "nn", kNumericOid, "", kAllDigits, OfNumerics<NumericPower>},
    {"pow", "nn", kNumericOid, "", kAllDigits, OfNumerics<NumericPower>},
});

}  // namespace

std::span<const FunctionRule> PowerRules() {
  return kPowerRules;
}

}  // namespace varve::sql
