// Divides a snapshot's files among manifests, and writes those that are missing.
//
// A manifest ends after a file whose id has a certain hash, about every 1,000 files. So a change
// of one file changes one manifest, and nothing has to be remembered.
//
// Thread-safety: one thread. Ownership: borrows the load.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "iceberg/manifest_format.h"

namespace varve::iceberg {

class ManifestWriter {
 public:
  explicit ManifestWriter(TableLoad* load) : load_(*load) {}

  // Returns the manifest list.
  absl::StatusOr<DerivedFile> Write(const TableSchema& schema, const TableContents& contents,
                                    SnapshotId snapshot);

  // Of all that it has written. The first is unpartitioned.
  const std::vector<PartitionSpec>& specs() const { return specs_; }

 private:
  const PartitionSpec& SpecOf(const Constants& constants);
  std::vector<Manifest> Divide(const TableContents& contents);

  TableLoad& load_;
  std::vector<PartitionSpec> specs_ = {{}};
};

}  // namespace varve::iceberg
