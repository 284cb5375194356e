#include "lake/verify/value_bounds.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <string>

#include "base/ducklake_type.h"
#include "base/strings.h"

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

bool IsSurelyAbove(const Datum& low, const Datum& high) {
  return !low.is_null() && !high.is_null() && !IsNan(low) && !IsNan(high) &&
         CompareAsClient(low, high) == std::strong_ordering::greater;
}

bool BoundValues::Parse(const Type& type, const BoundTexts& texts) {
  return (!texts.min.has_value() || ParseBound(type, *texts.min, &min_bytes, &min).ok()) &&
         (!texts.max.has_value() || ParseBound(type, *texts.max, &max_bytes, &max).ok());
}

void BoundReader::AddType(std::string_view ducklake_type) {
  const std::optional<Type> type = BoundType(ducklake_type);
  has_unordered_type_ |= !type.has_value() && !EqualsIgnoreCase(ducklake_type, "null");
  if (has_unordered_type_) {
    types_.clear();
  } else if (type.has_value() && std::ranges::count(types_, *type) == 0) {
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
