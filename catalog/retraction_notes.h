// Which commits to an object were retracted, for readers that keep their own copy of its history.
// The notes outlast the snapshots.
//
// Thread-safety: as Commit; reading from any thread.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "catalog/catalog_state.h"
#include "mvcc/visibility.h"

namespace varve {

class Commit;

// `by`: the snapshot that the retraction makes.
absl::Status NoteRetractionOf(int64_t object, SnapshotId retracted, SnapshotId by, Commit* commit);

// The first snapshot that has changed for the object through a retraction after `since`.
absl::StatusOr<std::optional<SnapshotId>> FirstRetracted(const CatalogState& state, int64_t object,
                                                         SnapshotId since);

}  // namespace varve
