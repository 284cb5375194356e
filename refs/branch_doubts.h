// Abandoned commits (lake/retract/abandoned_commits.h) on branches.
//
// An open branch tracks its commits in doubt as main does, but only in memory. Each time it is
// opened, its last commits are in doubt again.
//
// Thread-safety: free functions, from any thread.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/ref_set.h"
#include "lake/inspect/health.h"
#include "lake/retract/abandonment_report.h"

namespace varve {

std::vector<std::shared_ptr<Catalog>> BranchesThatAreOpen(const Catalog& main);

// Whether one of the ref's own last commits is abandoned. Does not open the ref.
// Errors: those of FindAbandonedCommits.
absl::StatusOr<bool> HasAbandonedCommit(const CatalogState& main, const Ref& ref,
                                        const FileExists& exists);

// For a merge. First gives clients that may have lost an answer the time to delete their files.
// FailedPrecondition: a commit of the branch is abandoned, or may be while the storage is away.
absl::Status CheckNoCommitIsAbandoned(const Catalog& main, const Ref& branch);

// For whatever would prevent a repair: a new ref, or the removal of history. `doing` names it, as
// in "expire snapshots". Waits for the commits in doubt of main or a branch, and also works while
// no server runs. FailedPrecondition: one up to `last` is abandoned, or may be while the storage is
// away.
absl::Status CheckNeedsNoRepair(const Catalog& catalog, std::string_view doing,
                                SnapshotId last = kNoEnd);

// The same for a restore or a merge, which may build on the commit. Only a retraction takes back
// all of a commit, so that comes first. If it is impossible, the check passes, since a restore is
// then the repair.
absl::Status CheckNeedsNoRetraction(Catalog* catalog, std::string_view doing);

// As HealthOf; on a branch, the texts name it.
HealthCheck HealthOn(const Catalog& catalog, const Abandonment& abandonment);
// What the server has found on the catalog and on its open branches.
std::vector<HealthCheck> KnownAbandonments(const Catalog& catalog);

}  // namespace varve
