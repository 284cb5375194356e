// Keeps a restore and a client's expiry from both committing when neither saw the other.
//
// An expiry deletes what only old snapshots show: a dropped table with its statistics and inlined
// rows, its schema. A restore or a retraction makes the present depend on such rows without
// changing them, so the two have no row in common to conflict on. Each records its commit, and
// fails with Aborted if the other kind has committed since it read.
//
// Thread-safety: free functions, called with the commit lock held.
#pragma once

#include "absl/status/status.h"
#include "catalog/commit.h"
#include "catalog/row_changes.h"

namespace varve {

// For a commit that brings back rows of the past, which it read at `base`.
absl::Status GuardRestore(Csn base, Commit* commit);

// Whether any commit has passed GuardRestore.
absl::StatusOr<bool> HasRestored(const StoreSnapshot& rows);
// The same for one that `earlier` does not have.
absl::StatusOr<bool> HasRestoredSince(const StoreSnapshot& rows, const StoreSnapshot& earlier);
// Whether a restore or retraction has committed after `base`.
absl::StatusOr<bool> HasRestoredSince(const Commit& commit, Csn base);

// For every commit of a RowTransaction; does nothing unless it deletes a snapshot.
absl::Status GuardExpiry(const RowChanges& rows, Commit* commit);

}  // namespace varve
