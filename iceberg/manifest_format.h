// Manifests and manifest lists of format version 2 (Iceberg table specification).
//
// Thread-safety: free functions.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "iceberg/file_metrics.h"

namespace varve::iceberg {

struct Manifest {
  proto::IcebergManifest listed;
  std::shared_ptr<const std::vector<EntryRef>> entries;  // not empty

  int32_t spec() const { return entries->front()->spec(); }
  bool has_deletes() const { return entries->front()->kind() == Entry::DELETES; }
};

// Deletes apply to the files whose number is not greater than theirs.
inline int64_t DataSequenceOf(const Entry& entry) {
  return entry.has_data_sequence() ? entry.data_sequence() : entry.sequence();
}

// `metrics`: one for each entry.
absl::StatusOr<std::string> EncodeManifest(const Manifest& manifest, const proto::IcebergSpec& spec,
                                           const Json& schema,
                                           std::span<const FileMetrics> metrics);
absl::StatusOr<std::string> EncodeManifestList(std::span<const Manifest> manifests,
                                               const proto::IcebergSnapshot& snapshot);

}  // namespace varve::iceberg
