// Writes the manifests of a snapshot. It keeps its parent's, but for those that lose an entry, and
// small ones when they have become many.
//
// Thread-safety: a free function.
#pragma once

#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "iceberg/buckets.h"
#include "iceberg/manifest_format.h"
#include "iceberg/served_entries.h"

namespace varve::iceberg {

struct NewSnapshot {
  const proto::IcebergSnapshot& snapshot;
  const TableSchema& schema;
  const Json& schema_json;
  const Specs& specs;
  const EntryChange& change;
};

// In the order of the manifest list. Requires: the removed entries are those of `parents`.
absl::StatusOr<std::vector<Manifest>> WriteManifests(const TableLoad& load,
                                                     std::span<const Manifest> parents,
                                                     const NewSnapshot& next);

}  // namespace varve::iceberg
