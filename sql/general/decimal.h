// Arithmetic of numeric as PostgreSQL has it: exact, with the digits behind the point that it
// shows.
//
// DuckDB's decimals have one scale for a whole column; PostgreSQL's numbers have each their own,
// and a quotient as many digits as its size asks for. Where that can be seen, numbers are texts
// (sql/values/numeric_text.h) and these functions compute with them.
//
// Thread-safety: values and free functions.
#pragma once

#include <gmpxx.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"

namespace varve::sql {

class Decimal {
 public:
  Decimal() = default;  // 0
  // The value unscaled / 10^scale.
  Decimal(mpz_class unscaled, int32_t scale) : unscaled_(std::move(unscaled)), scale_(scale) {}
  // Requires: the text of a numeric.
  static Decimal Parse(std::string_view text);
  static Decimal FromInt64(int64_t value);

  std::string ToText() const;
  int32_t scale() const { return scale_; }
  bool is_finite() const { return kind_ == Kind::kFinite; }
  bool is_zero() const { return is_finite() && unscaled_ == 0; }
  bool is_negative() const { return kind_ == Kind::kMinusInfinity || unscaled_ < 0; }
  // The power of ten that the first digit stands for.
  int32_t exponent() const;

  Decimal Negated() const;
  Decimal Absolute() const;
  // To `places` digits behind the point, or before it where negative: half away from zero, or cut.
  Decimal Rounded(int32_t places) const;
  Decimal Truncated(int32_t places) const;
  // The nearest whole number below, or above.
  Decimal Floor() const;
  Decimal Ceiling() const;

  friend Decimal Add(const Decimal& a, const Decimal& b);
  friend Decimal Subtract(const Decimal& a, const Decimal& b) { return Add(a, b.Negated()); }
  friend Decimal Multiply(const Decimal& a, const Decimal& b);
  // Errors: 22012.
  friend absl::StatusOr<Decimal> Divide(const Decimal& a, const Decimal& b);
  friend absl::StatusOr<Decimal> Remainder(const Decimal& a, const Decimal& b);
  // To so many digits behind the point; by default 16 significant ones or more. Errors: 2201F below
  // zero.
  friend absl::StatusOr<Decimal> SquareRoot(const Decimal& a, std::optional<int32_t> places);

 private:
  enum class Kind : uint8_t { kMinusInfinity, kFinite, kInfinity, kNaN };
  explicit Decimal(Kind kind) : kind_(kind) {}
  // Requires: scale >= scale_.
  mpz_class UnscaledAt(int32_t scale) const;
  // PostgreSQL computes in groups of four digits, and a result's scale follows from the first one.
  struct FirstGroup {
    int32_t weight = 0;
    int64_t value = 0;
  };
  FirstGroup first_group() const;

  Kind kind_ = Kind::kFinite;
  mpz_class unscaled_;
  int32_t scale_ = 0;
};

absl::StatusOr<Decimal> SquareRoot(const Decimal& a, std::optional<int32_t> places = std::nullopt);

mpz_class PowerOfTen(int32_t exponent);
// For 16 significant digits of a result whose first digit stands for 10^`exponent`, or `least`.
int32_t ScaleOfResult(int32_t exponent, int32_t least);

}  // namespace varve::sql
