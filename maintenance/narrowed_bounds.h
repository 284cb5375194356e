// Makes the bounds of tables forget the values that only expired snapshots have shown.
//
// The commit is an empty snapshot, so that no writer goes on from the wider bounds, and none that
// has relied on them commits after it.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"

namespace varve {

struct NarrowingRequest {
  std::vector<int64_t> tables;
  bool forgets_unordered = false;  // as for FindForgettableBounds
  std::function<bool()> is_cancelled;
};

// Returns the number of columns. It reads all file statistics of the tables; those of these columns
// again while other commits wait. Aborted: others have kept coming first.
// Requires: the catalog is a lake's main.
absl::StatusOr<int64_t> NarrowBounds(Catalog* catalog, const NarrowingRequest& request);

}  // namespace varve
