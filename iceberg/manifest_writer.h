// Writes the manifests of a snapshot. It keeps its parent's, but for those that lose an entry, and
// small ones when they have become many.
//
// Thread-safety: a free function.
#pragma once

#include <set>
#include <span>
#include <string>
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
  const std::set<std::string>& stale;  // the paths of manifests that must be written again
};

// The paths of those whose metrics are no longer the catalog's.
absl::StatusOr<std::set<std::string>> FindStaleManifests(const TableLoad& load,
                                                         const TableSchema& schema,
                                                         std::span<const Manifest> manifests);

// In the order of the manifest list. Requires: the removed entries are those of `parents`.
absl::StatusOr<std::vector<Manifest>> WriteManifests(const TableLoad& load,
                                                     std::span<const Manifest> parents,
                                                     const NewSnapshot& next);

}  // namespace varve::iceberg
