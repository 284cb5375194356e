#include "lake/type_conversion.h"

#include <algorithm>
#include <array>

#include "base/ducklake_type.h"

namespace varve {
namespace {

struct IntegerRange {
  TypeKind kind;
  int bits;  // without the sign
  int digits;
  bool is_signed;
};
constexpr auto kIntegerRanges = std::to_array<IntegerRange>({
    {TypeKind::kInt8, 7, 3, true},
    {TypeKind::kInt16, 15, 5, true},
    {TypeKind::kInt32, 31, 10, true},
    {TypeKind::kInt64, 63, 19, true},
    {TypeKind::kInt128, 127, 39, true},
    {TypeKind::kUInt8, 8, 3, false},
    {TypeKind::kUInt16, 16, 5, false},
    {TypeKind::kUInt32, 32, 10, false},
    {TypeKind::kUInt64, 64, 20, false},
    {TypeKind::kUInt128, 128, 39, false},
});
// The coarsest first.
constexpr std::array kLocalTimes = {TypeKind::kDate, TypeKind::kTimestampS, TypeKind::kTimestampMs,
                                    TypeKind::kTimestamp, TypeKind::kTimestampNs};

const IntegerRange* RangeOf(const Type& type) {
  const auto* const found = std::ranges::find(kIntegerRanges, type.kind(), &IntegerRange::kind);
  return found == kIntegerRanges.end() ? nullptr : found;
}

Conversion ConvertNumber(const Type& from, const Type& to) {
  using enum Conversion;
  const IntegerRange* const integer = RangeOf(from);
  if (to.kind() == TypeKind::kFloat32 || to.kind() == TypeKind::kFloat64) {
    return integer != nullptr ? kRounded : kInexact;
  }
  if (to.kind() == TypeKind::kDecimal) {
    const int digits = integer != nullptr ? integer->digits : from.precision() - from.scale();
    const int scale = integer != nullptr ? 0 : from.scale();
    return to.precision() - to.scale() >= digits && to.scale() >= scale ? kExact : kNarrowing;
  }
  const IntegerRange* const wider = RangeOf(to);
  return integer != nullptr && wider != nullptr && wider->bits >= integer->bits &&
                 (wider->is_signed || !integer->is_signed)
             ? kExact
             : kNarrowing;
}

}  // namespace

Conversion ConversionBetween(std::string_view from_name, std::string_view to_name) {
  using enum Conversion;
  if (from_name == to_name || (from_name == "json" && to_name == "varchar")) return kExact;
  const Type from = TypeOfColumn(from_name);
  const Type to = TypeOfColumn(to_name);
  if (RangeOf(from) != nullptr || from.kind() == TypeKind::kDecimal) return ConvertNumber(from, to);
  if (from.kind() == TypeKind::kFloat32 && to.kind() == TypeKind::kFloat64) return kInexact;
  const auto* const local = std::ranges::find(kLocalTimes, from.kind());
  if (local == kLocalTimes.end()) return kNarrowing;
  if (to.kind() == TypeKind::kTimestampTz) return kInexact;
  return std::find(local, kLocalTimes.end(), to.kind()) != kLocalTimes.end() ? kExact : kNarrowing;
}

}  // namespace varve
