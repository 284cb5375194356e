// Finds the files of a new tag, and takes those that are scheduled for deletion from the clean-ups.
//
// Thread-safety: free functions.
#pragma once

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/commit.h"
#include "lake/revived_files.h"

namespace varve {

// For the commit of `main` that creates a ref at a past snapshot of `fork`. FailedPrecondition: the
// files are gone, and the message names a snapshot that can be tagged; or a clean-up may be
// deleting them. Requires: the commit lock.
absl::StatusOr<RevivedFiles> ClaimFilesOfTag(const Catalog& main, const Commit& commit,
                                             const ReadView& fork, SnapshotId snapshot);

// Asks storage for the same files ahead of the lock. The answers last as long as the result.
FileGate::Scope LookForFilesOfTag(const Catalog& main, const ReadView& fork, SnapshotId snapshot);

}  // namespace varve
