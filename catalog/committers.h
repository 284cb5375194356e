// Who made each snapshot. DuckLake's `author` is whatever the client says; the *committer* is the
// actor (actor.h) on whose behalf the commit ran: "ana@10.0.0.7".
//
// It is written and erased in the same commit as the snapshot's row, so followers, checkpoints and
// refs have it wherever they have the snapshot. It is no part of DuckLake's tables. Snapshots that
// were loaded, or committed outside an ActorScope, have none.
//
// Thread-safety: free functions; those that take a commit need the commit lock.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "catalog/commit.h"

namespace varve {

// Makes `actor` the committer of the snapshots that the commit has added so far.
// Requires: it is not empty.
void RecordCommitter(Commit* commit, std::string_view actor);

// Gives the commit the committers of a branch's snapshots after `fork`, under the ids that
// `renumber` returns.
absl::Status CarryCommitters(const StoreSnapshot& branch, SnapshotId fork,
                             absl::FunctionRef<SnapshotId(SnapshotId)> renumber, Commit* commit);

// For a snapshot whose row the commit erases.
absl::Status EraseCommitter(Commit* commit, SnapshotId snapshot);

// Nullopt if the snapshot has none. Errors: DataLoss.
absl::StatusOr<std::optional<std::string>> ReadCommitter(const StoreSnapshot& rows,
                                                         SnapshotId snapshot);

}  // namespace varve
