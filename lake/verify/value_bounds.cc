#include "lake/verify/value_bounds.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <string>

#include "base/ducklake_type.h"

namespace varve {
namespace {

bool IsNan(const Datum& value) {
  return !value.is_null() && value.physical() == PhysicalType::kFloat64 &&
         std::isnan(value.float64_value());
}

// A file that is added to a table may have another kind of timestamp. Clients cast its bounds.
bool AreOtherTimestamps(const Type& type, const BoundTexts& bounds) {
  constexpr std::array kKinds = {TypeKind::kTimestamp, TypeKind::kTimestampTz,
                                 TypeKind::kTimestampS, TypeKind::kTimestampMs,
                                 TypeKind::kTimestampNs};
  return std::ranges::count(kKinds, type.kind()) > 0 &&
         std::ranges::any_of(
             kKinds, [&](TypeKind other) { return BoundValues().Parse(Type(other), bounds); });
}

}  // namespace

std::optional<Type> BoundType(std::string_view ducklake_type) {
  const std::optional<Type> type = OrderedType(ducklake_type);
  const bool differs = type == Type(TypeKind::kJson) || type == Type(TypeKind::kBlob);
  return differs ? std::nullopt : type;
}

std::optional<Row> ParseBounds(const Type& type,
                               std::span<const std::optional<std::string_view>> texts) {
  Row row(texts.size());
  std::string scratch;
  for (size_t i = 0; i < texts.size(); ++i) {
    Datum value;
    if (texts[i].has_value()) {
      if (!ParseBound(type, *texts[i], &scratch, &value).ok()) {
        return std::nullopt;
      }
      row.Set(i, value);
    }
  }
  return row;
}

bool IsSurelyAbove(const Datum& low, const Datum& high) {
  return !low.is_null() && !high.is_null() && !IsNan(low) && !IsNan(high) &&
         CompareDatums(low, high) == std::strong_ordering::greater;
}

std::pair<std::string_view, std::string_view> RangeOfNumbers(const Type& type) {
  switch (type.kind()) {
    case TypeKind::kInt8: return {"-128", "127"};
    case TypeKind::kInt16: return {"-32768", "32767"};
    case TypeKind::kInt32: return {"-2147483648", "2147483647"};
    case TypeKind::kInt64: return {"-9223372036854775808", "9223372036854775807"};
    case TypeKind::kInt128:
      return {"-170141183460469231731687303715884105728",
              "170141183460469231731687303715884105727"};
    case TypeKind::kUInt8: return {"0", "255"};
    case TypeKind::kUInt16: return {"0", "65535"};
    case TypeKind::kUInt32: return {"0", "4294967295"};
    case TypeKind::kUInt64: return {"0", "18446744073709551615"};
    case TypeKind::kUInt128: return {"0", "340282366920938463463374607431768211455"};
    default: return {};
  }
}

bool BoundValues::Parse(const Type& type, const BoundTexts& texts) {
  return (!texts.min.has_value() || ParseBound(type, *texts.min, &min_bytes, &min).ok()) &&
         (!texts.max.has_value() || ParseBound(type, *texts.max, &max_bytes, &max).ok());
}

void BoundReader::AddType(std::string_view ducklake_type) {
  const std::optional<Type> type = BoundType(ducklake_type);
  if (type.has_value() && std::ranges::count(types_, *type) == 0) {
    types_.push_back(*type);
  }
}

bool BoundReader::Read(const BoundTexts& bounds, BoundValues* values) const {
  return !types_.empty() && values->Parse(types_.back(), bounds);
}

bool BoundReader::LieSoundlyWithin(const BoundTexts& inner, const BoundValues& outer) const {
  BoundValues in;
  return Read(inner, &in) && !IsSurelyAbove(in.min, in.max) && !IsSurelyAbove(outer.min, in.min) &&
         !IsSurelyAbove(in.max, outer.max);
}

std::optional<Rule> BoundReader::BrokenRule(const BoundTexts& bounds) const {
  std::optional<Rule> broken;
  for (const Type& type : types_) {
    BoundValues values;
    if (!values.Parse(type, bounds)) {
      if (AreOtherTimestamps(type, bounds)) return std::nullopt;
      broken = broken.value_or(Rule::kBoundNotOfType);
    } else if (IsSurelyAbove(values.min, values.max)) {
      broken = Rule::kBoundsReversed;
    } else {
      return std::nullopt;
    }
  }
  return broken;
}

bool BoundReader::LieOutside(const BoundTexts& inner, const BoundTexts& outer) const {
  bool is_proven = false;
  for (const Type& type : types_) {
    BoundValues in;
    BoundValues out;
    if (in.Parse(type, inner) && out.Parse(type, outer)) {
      is_proven = IsSurelyAbove(out.min, in.min) || IsSurelyAbove(in.max, out.max);
      if (!is_proven) {
        return false;
      }
    }
  }
  return is_proven;
}

}  // namespace varve
