#include "lake/statistics/float_bounds.h"

#include <array>
#include <cassert>
#include <charconv>
#include <cmath>
#include <limits>

#include "absl/strings/str_format.h"
#include "base/ducklake_type.h"
#include "base/strings.h"

namespace varve {
namespace {

constexpr std::string_view kWidenedMark = "000e";
// A constant is misread by at most so many units in the last place.
constexpr int kMostMisreadUnits = 2;

// What DuckDB compares bounds with when it means `value`. It prints as Python's repr does, and
// casts a decimal as in TryCastDecimalToFloatingPoint of its cast_operators.cpp.
template <typename Float>
double AsReadBack(Float value) {
  std::array<char, 64> buffer{};
  const Float size = std::abs(value);
  const bool has_exponent = size != 0 && (size < Float(1e-4) || size >= Float(1e16));
  const char* const end =
      std::to_chars(buffer.begin(), buffer.end(), size,
                    has_exponent ? std::chars_format::scientific : std::chars_format::fixed)
          .ptr;
  const std::string_view text(buffer.begin(), end);
  if (has_exponent) return std::copysign(ParseNumber<double>(text).value_or(size), double{value});

  __int128 digits = 0;
  __int128 power = 1;
  bool is_fraction = false;
  for (const char c : text) {
    if (c != '.') digits = digits * 10 + (c - '0');
    if (is_fraction) power *= 10;
    is_fraction |= c == '.';
  }
  if (!is_fraction) return value;
  const auto scale = static_cast<Float>(static_cast<double>(power));
  const __int128 whole = digits / power;
  // A longer decimal is a 128-bit number, and a negative one is converted by way of its complement.
  constexpr size_t kLongestShortDecimal = 19;  // 18 digits and the point
  const bool is_complemented = value < 0 && text.size() > kLongestShortDecimal;
  const Float fraction = is_complemented ? static_cast<Float>(digits % power - 1) + 1
                                         : static_cast<Float>(digits % power);
  const Float read = digits <= __int128{1} << std::numeric_limits<Float>::digits
                         ? static_cast<Float>(digits) / scale
                         : static_cast<Float>(whole) + fraction / scale;
  return std::copysign(read, value);
}

template <typename Float>
std::optional<std::string> Widen(Float value, bool is_max) {
  const Float outward = std::numeric_limits<Float>::infinity() * (is_max ? 1 : -1);
  for (int units = 0; units < kMostMisreadUnits; ++units) value = std::nextafter(value, outward);
  if (!std::isfinite(value)) return std::nullopt;
  std::string widened = absl::StrFormat("%.16e", double{value});
  return widened.replace(widened.find('e'), 1, kWidenedMark);
}

template <typename Float>
std::optional<std::string> WidenIfMisread(Float value, std::string_view text, bool is_max) {
  const Float outward = std::numeric_limits<Float>::infinity() * (is_max ? 1 : -1);
  const auto is_beyond = [&](double a, double b) { return is_max ? a > b : a < b; };
  // The bound itself must not be read as lying outside, nor a value inside as reaching it.
  bool is_misread = is_beyond(AsReadBack(value), value);
  Float inner = value;
  for (int units = 0; units < kMostMisreadUnits; ++units) {
    inner = std::nextafter(inner, -outward);
    is_misread |= !is_beyond(value, AsReadBack(inner));
  }
  return is_misread ? Widen(value, is_max) : std::string(text);
}

}  // namespace

std::optional<std::string> WidenMisreadBound(TypeKind kind, std::string_view bound, bool is_max) {
  assert(kind == TypeKind::kFloat32 || kind == TypeKind::kFloat64);
  std::string scratch;
  Datum value;
  if (!ParseBound(kind, bound, &scratch, &value).ok() || !std::isfinite(value.float64_value()))
    return std::string(bound);
  // What was widened as a double is no float, and has no margin as one.
  if (IsWidenedBound(bound) && ParseNumber<double>(bound) == value.float64_value())
    return std::string(bound);
  return kind == TypeKind::kFloat32
             ? WidenIfMisread(static_cast<float>(value.float64_value()), bound, is_max)
             : WidenIfMisread(value.float64_value(), bound, is_max);
}

std::optional<std::string> MaxBesideNans(TypeKind kind, std::string_view min,
                                         std::string_view max) {
  assert(kind == TypeKind::kFloat32 || kind == TypeKind::kFloat64);
  std::string scratch;
  Datum low;
  Datum high;
  if (!ParseBound(kind, min, &scratch, &low).ok() || !ParseBound(kind, max, &scratch, &high).ok() ||
      low.float64_value() != high.float64_value()) {
    return std::string(max);
  }
  return kind == TypeKind::kFloat32
             ? Widen(static_cast<float>(high.float64_value()), /*is_max=*/true)
             : Widen(high.float64_value(), /*is_max=*/true);
}

bool IsWidenedBound(std::string_view bound) {
  return bound.find(kWidenedMark) != std::string_view::npos;
}

}  // namespace varve
