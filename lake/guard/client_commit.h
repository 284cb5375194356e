// What a DuckLake client's commit says about itself.
//
// Thread-safety: as the view.
#pragma once

#include <cstdint>

#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "catalog/action.h"
#include "catalog/commit_view.h"

namespace varve {

// The snapshot at which the client did its work. A retry sends old work in a new transaction, and
// names its base when it looks for conflicts (catalog/conflict_history.h).
SnapshotId ClientBase(const CommitView& commit);

// Whether it adds a snapshot, and others have been added since ClientBase.
bool IsOvertaken(const CommitView& commit);

// The objects for which its changes_made lists the operation.
absl::StatusOr<absl::flat_hash_set<int64_t>> ListedObjects(const CommitView& commit,
                                                           Operation operation);

}  // namespace varve
