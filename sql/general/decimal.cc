#include "sql/general/decimal.h"

#include <algorithm>
#include <cassert>

#include "sql/values/sql_error.h"

namespace varve::sql {

mpz_class PowerOfTen(int32_t exponent) {
  assert(exponent >= 0);
  mpz_class power;
  mpz_ui_pow_ui(power.get_mpz_t(), 10, static_cast<uint32_t>(exponent));
  return power;
}

int32_t ScaleOfResult(int32_t exponent, int32_t least) {
  constexpr int32_t kSignificantDigits = 16;
  constexpr int32_t kLargestScale = 1000;
  return std::min(std::max({kSignificantDigits - exponent, least, 0}), kLargestScale);
}

Decimal Decimal::Parse(std::string_view text) {
  if (text == "NaN") return Decimal(Kind::kNaN);
  if (text == "Infinity") return Decimal(Kind::kInfinity);
  if (text == "-Infinity") return Decimal(Kind::kMinusInfinity);
  std::string digits(text);
  const size_t point = std::min(digits.find('.'), digits.size());
  digits.erase(point, 1);
  Decimal number(0, static_cast<int32_t>(digits.size() - point));
  return number.unscaled_.set_str(digits, 10) == 0 ? number : Decimal(Kind::kNaN);
}

Decimal Decimal::FromInt64(int64_t value) {
  return {value, 0};
}

std::string Decimal::ToText() const {
  switch (kind_) {
    case Kind::kNaN: return "NaN";
    case Kind::kInfinity: return "Infinity";
    case Kind::kMinusInfinity: return "-Infinity";
    case Kind::kFinite: break;
  }
  std::string text = mpz_class(abs(unscaled_)).get_str();
  const auto scale = static_cast<size_t>(scale_);
  if (text.size() <= scale) {
    text.insert(0, scale + 1 - text.size(), '0');
  }
  if (scale > 0) {
    text.insert(text.size() - scale, 1, '.');
  }
  return is_negative() ? "-" + text : text;
}

int32_t Decimal::exponent() const {
  return static_cast<int32_t>(mpz_class(abs(unscaled_)).get_str().size()) - scale_ - 1;
}

mpz_class Decimal::UnscaledAt(int32_t scale) const {
  return scale == scale_ ? unscaled_ : unscaled_ * PowerOfTen(scale - scale_);
}

Decimal::FirstGroup Decimal::first_group() const {
  if (is_zero()) return {};
  const int32_t weight = exponent() >> 2;
  const int32_t scale = std::max(scale_, -4 * weight);
  const mpz_class value = abs(UnscaledAt(scale)) / PowerOfTen(scale + 4 * weight);
  return {.weight = weight, .value = value.get_si()};
}

Decimal Decimal::Negated() const {
  if (kind_ == Kind::kNaN) return *this;
  if (is_finite()) return {-unscaled_, scale_};
  return Decimal(is_negative() ? Kind::kInfinity : Kind::kMinusInfinity);
}

Decimal Decimal::Absolute() const {
  return is_negative() ? Negated() : *this;
}

Decimal Decimal::Truncated(int32_t places) const {
  if (!is_finite()) return *this;
  if (places >= scale_) return {UnscaledAt(places), places};
  const int32_t scale = std::max(places, 0);
  return {unscaled_ / PowerOfTen(scale_ - places) * PowerOfTen(scale - places), scale};
}

Decimal Decimal::Rounded(int32_t places) const {
  if (!is_finite() || places >= scale_) return Truncated(places);
  const mpz_class half = PowerOfTen(scale_ - places) / 2;
  return Decimal(unscaled_ + sgn(unscaled_) * half, scale_).Truncated(places);
}

Decimal Decimal::Floor() const {
  const Decimal whole = Truncated(0);
  return Subtract(*this, whole).is_negative() ? Subtract(whole, FromInt64(1)) : whole;
}

Decimal Decimal::Ceiling() const {
  return Negated().Floor().Negated();
}

Decimal Add(const Decimal& a, const Decimal& b) {
  using Kind = Decimal::Kind;
  if (!a.is_finite() || !b.is_finite()) {
    if (a.kind_ == Kind::kNaN || b.kind_ == Kind::kNaN ||
        (!a.is_finite() && !b.is_finite() && a.kind_ != b.kind_)) {
      return Decimal(Kind::kNaN);
    }
    return a.is_finite() ? b : a;
  }
  const int32_t scale = std::max(a.scale_, b.scale_);
  return {a.UnscaledAt(scale) + b.UnscaledAt(scale), scale};
}

Decimal Multiply(const Decimal& a, const Decimal& b) {
  using Kind = Decimal::Kind;
  if (!a.is_finite() || !b.is_finite()) {
    if (a.kind_ == Kind::kNaN || b.kind_ == Kind::kNaN || a.is_zero() || b.is_zero()) {
      return Decimal(Kind::kNaN);
    }
    return Decimal(a.is_negative() != b.is_negative() ? Kind::kMinusInfinity : Kind::kInfinity);
  }
  return {a.unscaled_ * b.unscaled_, a.scale_ + b.scale_};
}

absl::StatusOr<Decimal> Divide(const Decimal& a, const Decimal& b) {
  using Kind = Decimal::Kind;
  if (a.kind_ == Kind::kNaN || b.kind_ == Kind::kNaN) {
    return Decimal(Kind::kNaN);
  }
  if (b.is_zero()) {
    return MakeError(sqlstate::kDivisionByZero, "division by zero");
  }
  if (!b.is_finite()) {
    return a.is_finite() ? Decimal() : Decimal(Kind::kNaN);
  }
  if (!a.is_finite()) {
    return b.is_negative() ? a.Negated() : a;
  }
  const Decimal::FirstGroup first = a.first_group();
  const Decimal::FirstGroup second = b.first_group();
  const int32_t weight = first.weight - second.weight - (first.value <= second.value ? 1 : 0);
  const int32_t scale = ScaleOfResult(4 * weight, std::max(a.scale_, b.scale_));
  // One digit more, to round by.
  const mpz_class quotient =
      a.unscaled_ * PowerOfTen(b.scale_ + scale + 1) / (b.unscaled_ * PowerOfTen(a.scale_));
  return Decimal(quotient, scale + 1).Rounded(scale);
}

absl::StatusOr<Decimal> Remainder(const Decimal& a, const Decimal& b) {
  using Kind = Decimal::Kind;
  if (a.kind_ == Kind::kNaN || b.kind_ == Kind::kNaN) {
    return Decimal(Kind::kNaN);
  }
  if (b.is_zero()) {
    return MakeError(sqlstate::kDivisionByZero, "division by zero");
  }
  if (!a.is_finite()) {
    return Decimal(Kind::kNaN);
  }
  if (!b.is_finite()) {
    return a;
  }
  const int32_t scale = std::max(a.scale_, b.scale_);
  return Decimal(a.UnscaledAt(scale) % b.UnscaledAt(scale), scale);
}

absl::StatusOr<Decimal> SquareRoot(const Decimal& a, std::optional<int32_t> places) {
  if (a.is_negative()) {
    return MakeError("2201F", "cannot take square root of a negative number");
  }
  if (!a.is_finite()) {
    return a;
  }
  const int32_t scale = places.value_or(ScaleOfResult(2 * a.first_group().weight + 1, a.scale_));
  return Decimal(sqrt(a.Truncated(2 * (scale + 1)).unscaled_), scale + 1).Rounded(scale);
}

}  // namespace varve::sql
