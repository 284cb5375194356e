// Whether what a branch did can follow what main has done since the fork
// (docs/decisions/0034-merge.md). Nothing here depends on snapshots that main may have expired.
//
// Thread-safety: free functions.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "catalog/row_transaction.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/merge_states.h"
#include "refs/merge/object_changes.h"
#include "refs/merge/shifts.h"

namespace varve {

// Fills in `main`, `conflict` and `by_rows`. `main` reads sides.main. Where main has taken a name
// that the branch no longer uses, `changes` gets another one.
absl::Status FindConflicts(MergeStates* states, const Shifts& shifts, const RowTransaction& main,
                           BranchChanges* changes, ObjectChanges* objects);

// The part of that which compares names. An object that is left out afterwards keeps its name on
// main, so it must be repeated then.
absl::Status FindNameConflicts(MergeStates* states, const Shifts& shifts, BranchChanges* changes,
                               ObjectChanges* objects);

// Refuses the tables whose rows both sides have changed.
absl::Status RefuseSharedTables(MergeStates* states, ObjectChanges* objects);

// Leaves out the options that main has with the same value.
absl::Status RemoveAgreedOptions(const MergeSides& sides, BranchChanges* changes);
// The options that the branch has set, with their conflicts.
absl::StatusOr<std::vector<BranchChange>> CompareOptions(const MergeSides& sides,
                                                         const BranchChanges& changes);

}  // namespace varve
