#include "sql/general/decimal.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/int128.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Whole numbers as digits, the first one not zero.

void DropZerosInFront(std::string* digits) {
  digits->erase(0, std::min(digits->find_first_not_of('0'), digits->size()));
}

int Compare(std::string_view a, std::string_view b) {
  return a.size() != b.size() ? (a.size() < b.size() ? -1 : 1) : a.compare(b);
}

std::string Sum(std::string_view a, std::string_view b) {
  std::string sum;
  int carry = 0;
  for (size_t i = 0; i < std::max(a.size(), b.size()) || carry != 0; ++i) {
    carry += i < a.size() ? a[a.size() - 1 - i] - '0' : 0;
    carry += i < b.size() ? b[b.size() - 1 - i] - '0' : 0;
    sum.push_back(static_cast<char>('0' + carry % 10));
    carry /= 10;
  }
  std::reverse(sum.begin(), sum.end());
  return sum;
}

// Requires: a >= b.
std::string Difference(std::string_view a, std::string_view b) {
  std::string difference(a);
  int borrow = 0;
  for (size_t i = 0; i < a.size(); ++i) {
    int digit = a[a.size() - 1 - i] - '0' - borrow - (i < b.size() ? b[b.size() - 1 - i] - '0' : 0);
    borrow = digit < 0 ? 1 : 0;
    difference[a.size() - 1 - i] = static_cast<char>('0' + digit + 10 * borrow);
  }
  DropZerosInFront(&difference);
  return difference;
}

std::string Product(std::string_view a, std::string_view b) {
  std::string product(a.size() + b.size(), '\0');
  for (size_t i = a.size(); i-- > 0;) {
    int carry = 0;
    for (size_t j = b.size(); j-- > 0;) {
      carry += product[i + j + 1] + (a[i] - '0') * (b[j] - '0');
      product[i + j + 1] = static_cast<char>(carry % 10);
      carry /= 10;
    }
    product[i] = static_cast<char>(product[i] + carry);
  }
  for (char& digit : product) {
    digit = static_cast<char>(digit + '0');
  }
  DropZerosInFront(&product);
  return product;
}

constexpr size_t kDigitsOfInt128 = 38;

uint128_t NumberOf(std::string_view digits) {
  uint128_t number = 0;
  for (const char digit : digits) {
    number = number * 10 + static_cast<uint128_t>(digit - '0');
  }
  return number;
}

std::string DigitsOf(uint128_t number) {
  std::string digits;
  for (; number != 0; number /= 10) {
    digits.push_back(static_cast<char>('0' + static_cast<int>(number % 10)));
  }
  std::reverse(digits.begin(), digits.end());
  return digits;
}

struct Quotient {
  std::string quotient;
  std::string remainder;
};

// Requires: b is not zero.
Quotient Divided(std::string_view a, std::string_view b) {
  if (a.size() <= kDigitsOfInt128 && b.size() <= kDigitsOfInt128) {
    const uint128_t x = NumberOf(a);
    const uint128_t y = NumberOf(b);
    return {DigitsOf(x / y), DigitsOf(x % y)};
  }
  Quotient result;
  for (const char digit : a) {
    result.remainder.push_back(digit);
    DropZerosInFront(&result.remainder);
    char times = '0';
    while (Compare(result.remainder, b) >= 0) {
      result.remainder = Difference(result.remainder, b);
      ++times;
    }
    result.quotient.push_back(times);
  }
  DropZerosInFront(&result.quotient);
  return result;
}

// PostgreSQL computes in groups of four digits, and how many digits a quotient gets follows from
// them: the place of the first group, and its value.
struct FirstGroup {
  int32_t weight = 0;
  int32_t value = 0;
};

FirstGroup FirstGroupOf(std::string_view digits, int32_t exponent) {
  if (digits.empty()) {
    return {};
  }
  FirstGroup group;
  group.weight = exponent >= 0 ? exponent / 4 : -((-exponent + 3) / 4);
  const int32_t count = exponent - 4 * group.weight + 1;
  for (int32_t i = 0; i < count; ++i) {
    const auto place = static_cast<size_t>(i);
    group.value = group.value * 10 + (place < digits.size() ? digits[place] - '0' : 0);
  }
  return group;
}

constexpr int32_t kSignificantDigits = 16;
constexpr int32_t kLargestScale = 1000;

}  // namespace

Decimal::Decimal(bool is_negative, std::string digits, int32_t scale)
    : is_negative_(is_negative), digits_(std::move(digits)), scale_(scale) {
  DropZerosInFront(&digits_);
  is_negative_ = is_negative_ && !digits_.empty();
}

Decimal Decimal::Parse(std::string_view text) {
  if (text == "NaN") return Decimal(Kind::kNaN);
  if (text == "Infinity") return Decimal(Kind::kInfinity);
  if (text == "-Infinity") return Decimal(Kind::kMinusInfinity);
  const bool is_negative = text.starts_with('-');
  text.remove_prefix(is_negative ? 1 : 0);
  std::string digits(text);
  const size_t point = digits.find('.');
  int32_t scale = 0;
  if (point != std::string::npos) {
    digits.erase(point, 1);
    scale = static_cast<int32_t>(digits.size() - point);
  }
  return {is_negative, std::move(digits), scale};
}

Decimal Decimal::FromInt64(int64_t value) {
  return Parse(std::to_string(value));
}

std::string Decimal::ToText() const {
  switch (kind_) {
    case Kind::kNaN: return "NaN";
    case Kind::kInfinity: return "Infinity";
    case Kind::kMinusInfinity: return "-Infinity";
    case Kind::kFinite: break;
  }
  std::string text = digits_;
  const auto scale = static_cast<size_t>(scale_);
  if (text.size() <= scale) {
    text.insert(0, scale + 1 - text.size(), '0');
  }
  if (scale > 0) {
    text.insert(text.size() - scale, 1, '.');
  }
  return is_negative_ ? "-" + text : text;
}

std::string Decimal::DigitsAt(int32_t scale) const {
  std::string digits = digits_;
  if (!digits.empty()) {
    digits.append(static_cast<size_t>(scale - scale_), '0');
  }
  return digits;
}

Decimal Decimal::Negated() const {
  Decimal result = *this;
  switch (kind_) {
    case Kind::kNaN: break;
    case Kind::kInfinity: result.kind_ = Kind::kMinusInfinity; break;
    case Kind::kMinusInfinity: result.kind_ = Kind::kInfinity; break;
    case Kind::kFinite: result.is_negative_ = !is_negative_ && !digits_.empty(); break;
  }
  return result;
}

Decimal Decimal::Absolute() const {
  return is_negative_ || kind_ == Kind::kMinusInfinity ? Negated() : *this;
}

Decimal Decimal::Truncated(int32_t places) const {
  if (!is_finite()) {
    return *this;
  }
  const int32_t scale = std::max(places, 0);
  if (places >= scale_) {
    return {is_negative_, DigitsAt(places), places};
  }
  std::string digits = digits_;
  const auto cut = std::min(digits.size(), static_cast<size_t>(scale_ - places));
  digits.resize(digits.size() - cut);
  if (places < 0 && !digits.empty()) {
    digits.append(static_cast<size_t>(-places), '0');
  }
  return {is_negative_, std::move(digits), scale};
}

Decimal Decimal::Rounded(int32_t places) const {
  if (!is_finite() || places >= scale_) {
    return Truncated(places);
  }
  // The first digit that is cut decides.
  const auto cut = static_cast<size_t>(scale_ - places);
  const bool up = digits_.size() >= cut && digits_[digits_.size() - cut] >= '5';
  Decimal result = Truncated(places);
  if (up) {
    std::string unit = "1";
    unit.append(static_cast<size_t>(std::max(-places, 0)), '0');
    result.digits_ = Sum(result.digits_, unit);
    result.is_negative_ = is_negative_;
  }
  return result;
}

Decimal Decimal::Floor() const {
  const Decimal whole = Truncated(0);
  return is_negative_ && !Subtract(*this, whole).is_zero() ? Subtract(whole, FromInt64(1)) : whole;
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
  const std::string x = a.DigitsAt(scale);
  const std::string y = b.DigitsAt(scale);
  if (a.is_negative_ == b.is_negative_) {
    return {a.is_negative_, Sum(x, y), scale};
  }
  return Compare(x, y) >= 0 ? Decimal(a.is_negative_, Difference(x, y), scale)
                            : Decimal(b.is_negative_, Difference(y, x), scale);
}

Decimal Multiply(const Decimal& a, const Decimal& b) {
  using Kind = Decimal::Kind;
  if (!a.is_finite() || !b.is_finite()) {
    if (a.kind_ == Kind::kNaN || b.kind_ == Kind::kNaN || a.is_zero() || b.is_zero()) {
      return Decimal(Kind::kNaN);
    }
    const bool below = (a.is_negative_ || a.kind_ == Kind::kMinusInfinity) !=
                       (b.is_negative_ || b.kind_ == Kind::kMinusInfinity);
    return Decimal(below ? Kind::kMinusInfinity : Kind::kInfinity);
  }
  return {a.is_negative_ != b.is_negative_, Product(a.digits_, b.digits_), a.scale_ + b.scale_};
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
    return b.is_negative_ ? a.Negated() : a;
  }
  const FirstGroup first = FirstGroupOf(a.digits_, a.exponent());
  const FirstGroup second = FirstGroupOf(b.digits_, b.exponent());
  const int32_t weight = first.weight - second.weight - (first.value <= second.value ? 1 : 0);
  const int32_t scale =
      std::min(std::max({kSignificantDigits - 4 * weight, a.scale_, b.scale_, 0}), kLargestScale);
  // One digit more, to round by.
  const int32_t shift = scale + 1 + b.scale_ - a.scale_;
  std::string numerator = a.digits_;
  std::string denominator = b.digits_;
  if (!numerator.empty()) {
    (shift >= 0 ? numerator : denominator).append(static_cast<size_t>(std::abs(shift)), '0');
  }
  return Decimal(a.is_negative_ != b.is_negative_, Divided(numerator, denominator).quotient,
                 scale + 1)
      .Rounded(scale);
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
  return Decimal(a.is_negative_, Divided(a.DigitsAt(scale), b.DigitsAt(scale)).remainder, scale);
}

absl::StatusOr<Decimal> SquareRoot(const Decimal& a, std::optional<int32_t> places) {
  using Kind = Decimal::Kind;
  if (a.is_negative_ || a.kind_ == Kind::kMinusInfinity) {
    return MakeError("2201F", "cannot take square root of a negative number");
  }
  if (!a.is_finite()) {
    return a;
  }
  const int32_t weight = FirstGroupOf(a.digits_, a.exponent()).weight;
  const int32_t scale = places.value_or(std::min(
      std::max({kSignificantDigits - ((weight + 1) * 4 / 2 - 1), a.scale_, 0}), kLargestScale));
  // Digit by digit: the largest one whose square still fits.
  const int32_t root_scale = scale + 1;
  std::string square = a.digits_;
  if (2 * root_scale >= a.scale_) {
    square = a.DigitsAt(2 * root_scale);
  } else {
    square.resize(square.size() -
                  std::min(square.size(), static_cast<size_t>(a.scale_ - 2 * root_scale)));
  }
  if (square.size() % 2 != 0) {
    square.insert(0, 1, '0');
  }
  std::string root;
  std::string rest;
  for (size_t i = 0; i < square.size(); i += 2) {
    rest.append(square, i, 2);
    DropZerosInFront(&rest);
    const std::string twice = Sum(root, root);
    char digit = '9';
    std::string taken;
    for (; digit > '0'; --digit) {
      std::string factor = twice + digit;
      DropZerosInFront(&factor);
      taken = Product(factor, std::string_view(&digit, 1));
      if (Compare(taken, rest) <= 0) {
        break;
      }
    }
    if (digit > '0') {
      rest = Difference(rest, taken);
    }
    root.push_back(digit);
    DropZerosInFront(&root);
  }
  return Decimal(false, std::move(root), root_scale).Rounded(scale);
}

}  // namespace varve::sql
