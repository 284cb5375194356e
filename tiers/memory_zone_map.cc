#include "tiers/memory_zone_map.h"

#include <algorithm>
#include <cassert>
#include <optional>

#include "tiers/min_max_match.h"

namespace varve {

MemoryZoneMap::MemoryZoneMap(const MemoryFormat* format)
    : format_(*format), bounds_(format->num_cells()) {}

void MemoryZoneMap::AddImage(std::span<const Datum> cells) {
  assert(cells.size() == bounds_.size());
  for (size_t cell = 0; cell < cells.size(); ++cell) AddCell(cell, cells[cell]);
}

void MemoryZoneMap::AddCell(size_t cell, const Datum& value) {
  assert(cell < bounds_.size());
  Bounds& bounds = bounds_[cell];
  if (value.is_null()) return bounds.has_null.store(true, std::memory_order_relaxed);
  if (value.physical() != PhysicalType::kInt64) return;
  const int64_t number = value.int64_value();
  if (number < bounds.min) bounds.min.store(number, std::memory_order_relaxed);
  if (number > bounds.max) bounds.max.store(number, std::memory_order_relaxed);
}

bool MemoryZoneMap::RulesOut(const Predicate& predicate) const {
  return !has_unknown_image_ && std::ranges::any_of(predicate.terms(), [this](const Term& term) {
    const std::optional<size_t> cell = format_.CellOf(term.column);
    if (!cell.has_value() ||
        format_.schema()->column(*cell).type.physical() != PhysicalType::kInt64) {
      return false;
    }
    const int64_t min = bounds_[*cell].min;
    const int64_t max = bounds_[*cell].max;
    return !MayMatch(term, {.has_null = bounds_[*cell].has_null,
                            .has_value = min <= max,
                            .min = Datum::Int64(min),
                            .max = Datum::Int64(max)});
  });
}

}  // namespace varve
