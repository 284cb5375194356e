#include "lake/statistics/possible_values.h"

#include <cassert>
#include <cmath>
#include <cstdint>

#include "base/ducklake_type.h"
#include "base/strings.h"
#include "lake/statistics/float_bounds.h"

namespace varve {
namespace {

// 0: it is no kind of timestamp.
int64_t NanosecondsPerUnit(TypeKind kind) {
  switch (kind) {
    case TypeKind::kTimestampS: return 1'000'000'000;
    case TypeKind::kTimestampMs: return 1'000'000;
    case TypeKind::kTimestamp:
    case TypeKind::kTimestampTz: return 1'000;
    case TypeKind::kTimestampNs: return 1;
    default: return 0;
  }
}

// A file that is added to a table may have another kind of timestamp. Clients cast its bounds.
std::optional<Datum> ReadOtherTimestamp(TypeKind kind, std::string_view text) {
  const int64_t unit = NanosecondsPerUnit(kind);
  if (unit == 0) return std::nullopt;
  for (const TypeKind other : {TypeKind::kTimestampTz, TypeKind::kTimestampNs}) {
    std::string scratch;
    Datum value;
    int64_t nanoseconds = 0;
    if (ParseBound(other, text, &scratch, &value).ok() &&
        !__builtin_mul_overflow(value.int64_value(), NanosecondsPerUnit(other), &nanoseconds)) {
      return Datum::Int64(nanoseconds / unit);
    }
  }
  return std::nullopt;
}

std::strong_ordering CompareBounds(const PossibleValues::Bound& a, const PossibleValues::Bound& b) {
  return a.value.is_null() ? a.text <=> b.text : CompareAsClient(a.value, b.value);
}

void WidenSide(const std::optional<PossibleValues::Bound>& added, std::strong_ordering outward,
               std::optional<PossibleValues::Bound>* kept) {
  if (!added.has_value() || !kept->has_value()) {
    kept->reset();
    return;
  }
  if (CompareBounds(*added, **kept) == outward) *kept = added;
}

}  // namespace

std::optional<PossibleValues::Bound> PossibleValues::Read(const Text& text) const {
  if (!order_.has_value() || !text.has_value()) return std::nullopt;
  std::string scratch;
  std::optional<Datum> value = Datum();
  if (order_->physical() != PhysicalType::kBytes &&
      !ParseBound(*order_, *text, &scratch, &*value).ok()) {
    value = ReadOtherTimestamp(order_->kind(), *text);
  }
  if (!value.has_value()) return std::nullopt;
  return Bound{.text = std::string(*text), .value = *value};
}

void PossibleValues::Widen(const std::optional<Bound>& min, const std::optional<Bound>& max) {
  if (has_values_) {
    WidenSide(min, std::strong_ordering::less, &min_);
    WidenSide(max, std::strong_ordering::greater, &max_);
  } else {
    has_values_ = true;
    min_ = min;
    max_ = max;
  }
}

void PossibleValues::AddNan() {
  has_nans_ = order_.has_value() && order_->physical() == PhysicalType::kFloat64;
}

void PossibleValues::AddValue(std::string_view text) {
  const std::optional<Bound> bound = Read(text);
  if (bound.has_value() && order_->physical() == PhysicalType::kFloat64 &&
      std::isnan(bound->value.float64_value())) {
    AddNan();
  } else {
    Widen(bound, bound);
  }
}

void PossibleValues::AddValues(const Text& min, const Text& max) {
  Widen(Read(min), Read(max));
}

void PossibleValues::AddAnything() {
  AddNull();
  AddNan();
  AddValues({}, {});
}

void PossibleValues::Add(const PossibleValues& other) {
  assert(order_ == other.order_);
  has_nulls_ |= other.has_nulls_;
  has_nans_ |= other.has_nans_;
  if (other.has_values_) Widen(other.min_, other.max_);
}

void PossibleValues::RemoveValues() {
  has_values_ = false;
  min_.reset();
  max_.reset();
}

bool PossibleValues::is_reversed() const {
  return min_.has_value() && max_.has_value() && CompareBounds(*min_, *max_) > 0;
}

bool PossibleValues::has_widened_bound() const {
  return has_bounds() && order_->physical() == PhysicalType::kFloat64 &&
         ((min_ && IsWidenedBound(min_->text)) || (max_ && IsWidenedBound(max_->text)));
}

bool PossibleValues::Reaches(const std::optional<Bound>& own, const std::optional<Bound>& other,
                             std::strong_ordering outward) const {
  return has_values_ &&
         (!own.has_value() || (other.has_value() && CompareBounds(*other, *own) != outward));
}

bool PossibleValues::CoversValues(const PossibleValues& other) const {
  assert(order_ == other.order_);
  return !other.has_values_ || (Reaches(min_, other.min_, std::strong_ordering::less) &&
                                Reaches(max_, other.max_, std::strong_ordering::greater));
}

bool PossibleValues::Covers(const PossibleValues& other) const {
  return (has_nulls_ || !other.has_nulls_) && (has_nans_ || !other.has_nans_) &&
         CoversValues(other);
}

bool PossibleValues::HasBoundsOf(const PossibleValues& other) const {
  return CoversValues(other) && other.CoversValues(*this);
}

std::string PossibleValues::Describe() const {
  const auto quoted = [](const std::optional<Bound>& bound) {
    return bound.has_value() ? StrCat("'", bound->text, "'") : std::string("unknown");
  };
  std::string text;
  if (has_values_) {
    text = has_bounds() ? StrCat(quoted(min_), " to ", quoted(max_)) : "any values";
  }
  if (has_nans_) StrAppend(&text, text.empty() ? "" : " and ", "NaNs");
  if (has_nulls_) StrAppend(&text, text.empty() ? "" : " and ", "NULLs");
  return text.empty() ? "no values" : text;
}

}  // namespace varve
