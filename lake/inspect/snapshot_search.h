// Searches of the history from a given snapshot on.
//
// Thread-safety: free functions on an immutable view.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"

namespace varve {

// Selects the rows of snapshots from `first` on. Requires: the relation has a snapshot_id.
ScanOptions FromSnapshot(RelationId relation, SnapshotId first);

// The first snapshot from `first` on by which the file had been written.
absl::StatusOr<SnapshotId> FileWrittenBy(const ReadView& latest, int64_t file_id, SnapshotId first);

}  // namespace varve
