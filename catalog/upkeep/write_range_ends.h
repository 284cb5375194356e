// Writes the rows of range ends (catalog/range_end.h) in steps, between which other commits run.
//
// Thread-safety: any thread, also several at once: each step takes the rows that are left.
#pragma once

#include <cstddef>
#include <functional>

#include "absl/status/status.h"
#include "catalog/catalog.h"

namespace varve {

struct WriteRangeEndsOptions {
  size_t rows_per_step = 8'000;
  // Asked before each step; true gives Cancelled.
  std::function<bool()> stop;
};

// Returns when the latest state has none. Errors: those of commits.
absl::Status WriteRangeEnds(Catalog* catalog, const WriteRangeEndsOptions& options = {});

}  // namespace varve
