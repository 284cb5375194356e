// Erases the statistics or partition values of many files without reading them.
//
// Their keys come from memory and the columnar files. A long run of neighbours goes as a range: one
// tombstone in the row store, one entry in the manifest, and nothing in memory.
//
// Thread-safety: a free function. Other commits may run between its steps.
#pragma once

#include <cstddef>
#include <functional>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/commit.h"
#include "catalog/upkeep/reclaimable.h"

namespace varve {

struct ChildErasure {
  size_t rows_per_step = 0;  // a range may have more
  size_t shortest_range = 0;
  // Called before each step, in its commit, and after it. An error ends the erasure.
  std::function<absl::Status()> before_step;
  std::function<absl::Status(size_t rows, Commit* commit)> in_step;
  std::function<void()> after_step;
};

// false: the tiers cannot list the rows, and the caller must erase those that are left.
absl::StatusOr<bool> EraseChildren(Catalog* catalog, const ReclaimableChildren& children,
                                   const ChildErasure& erasure);

}  // namespace varve
