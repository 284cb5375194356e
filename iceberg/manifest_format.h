// Manifests and manifest lists of format version 2 (Iceberg table specification).
//
// Every entry is EXISTING, so that snapshots can share a manifest.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "iceberg/file_metrics.h"

namespace varve::iceberg {

// Identity partitions by the columns of ManifestEntry::constants.
struct PartitionSpec {
  static constexpr int64_t kFirstFieldId = 1'000;

  int64_t id = 0;
  std::vector<int64_t> columns;

  Json FieldsAsJson() const;
};

struct Manifest {
  PartitionSpec spec;
  std::vector<const ManifestEntry*> entries;  // not empty, and all of one content
  DerivedFile file;                           // once it is written

  bool has_deletes() const { return !entries.front()->deletes_from.empty(); }
};

// `metrics`: one for each entry.
absl::StatusOr<NewFile> EncodeManifest(const Manifest& manifest, const TableSchema& schema,
                                       std::span<const FileMetrics> metrics);
absl::StatusOr<NewFile> EncodeManifestList(std::span<const Manifest> manifests,
                                           SnapshotId snapshot);

}  // namespace varve::iceberg
