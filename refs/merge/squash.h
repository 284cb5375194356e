// Makes one snapshot of a branch's, in which nothing shows that the branch has added and removed.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <set>

#include "absl/status/statusor.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/object_changes.h"

namespace varve {

// Those that the branch has created and dropped again.
absl::StatusOr<std::set<int64_t>> FindTransientObjects(const MergeSides& sides,
                                                       const ObjectChanges& objects);

// The tables whose files or inlined rows tell of steps in between.
std::set<int64_t> FindTablesWithSteps(const BranchChanges& changes);

// Dates all changes at the branch's first snapshot.
// Requires: transient objects are left out, and tables with steps are merged by rows.
absl::Status Squash(const MergeSides& sides, BranchChanges* changes);

}  // namespace varve
