// The bounds of the integer cells of every image that a MemRowSet has ever had.
//
// Those include the pre-images, which are the rows that the set hides in lower tiers. If no image
// can match a predicate, the set neither adds a row to the answer nor removes one, and is not read.
//
// Thread-safety: one writer beside any number of readers. Bounds only widen, and do so before the
// commit is published. Ownership: borrows the format.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "relations/predicate.h"
#include "tiers/memory_format.h"

namespace varve {

class MemoryZoneMap {
 public:
  explicit MemoryZoneMap(const MemoryFormat* format);

  void AddImage(std::span<const Datum> cells);
  void AddCell(size_t cell, const Datum& value);
  // For a row that is erased by its key alone.
  void AddUnknownImage() { has_unknown_image_.store(true, std::memory_order_relaxed); }

  bool RulesOut(const Predicate& predicate) const;

 private:
  struct Bounds {
    std::atomic<int64_t> min = INT64_MAX;
    std::atomic<int64_t> max = INT64_MIN;
    std::atomic<bool> has_null = false;
  };

  const MemoryFormat& format_;
  std::vector<Bounds> bounds_;  // by cell
  std::atomic<bool> has_unknown_image_ = false;
};

}  // namespace varve
