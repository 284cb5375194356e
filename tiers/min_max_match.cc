#include "tiers/min_max_match.h"

#include <algorithm>
#include <span>

namespace varve {

bool MayMatch(const Term& term, const PackMinMax& pack) {
  const auto reaches = [&](const Datum& value) {  // the upper bound is at or above it
    return pack.max_is_open || CompareDatums(value, pack.max) <= 0;
  };
  const auto can_equal = [&](const Datum& value) {
    return !value.is_null() && pack.has_value && CompareDatums(pack.min, value) <= 0 &&
           reaches(value);
  };
  switch (term.op) {
    case Comparison::kIsNull: return pack.has_null;
    case Comparison::kIsNotNull: return pack.has_value;
    case Comparison::kIn: {
      const std::span<const Datum> sorted = term.constants.values();
      const auto first = std::ranges::partition_point(sorted, [&](const Datum& value) {
        return pack.has_value && CompareDatums(value, pack.min) < 0;
      });
      return first != sorted.end() && can_equal(*first);
    }
    default: break;
  }
  const Datum& constant = term.constants[0];
  if (constant.is_null() || !pack.has_value) {
    return false;
  }
  switch (term.op) {
    case Comparison::kEqual: return can_equal(constant);
    case Comparison::kNotEqual:
      return constant.physical() != PhysicalType::kInt64 || pack.max_is_open ||
             pack.min != constant || pack.max != constant;
    case Comparison::kLess: return CompareDatums(pack.min, constant) < 0;
    case Comparison::kLessOrEqual: return CompareDatums(pack.min, constant) <= 0;
    case Comparison::kGreater: return pack.max_is_open || CompareDatums(pack.max, constant) > 0;
    case Comparison::kGreaterOrEqual: return reaches(constant);
    default: return true;
  }
}

bool MustMatch(const Term& term, const PackMinMax& pack) {
  if (pack.has_null || !pack.has_value || pack.max_is_open ||
      pack.min.physical() != PhysicalType::kInt64) {
    return false;
  }
  if (pack.min == pack.max) return MayMatch(term, pack);
  return term.op != Comparison::kIn && term.op != Comparison::kNotEqual &&
         Predicate::TermMatches(term, pack.min) && Predicate::TermMatches(term, pack.max);
}

}  // namespace varve
