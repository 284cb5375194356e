// Removes the ALTERs, renames and drops that a branch has taken back or that main has made too,
// where they would conflict. Elsewhere they stay part of the branch's history.
//
// Thread-safety: a free function.
#pragma once

#include "absl/status/status.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/merge_states.h"
#include "refs/merge/object_changes.h"

namespace varve {

// A table that loses its ALTERs gets `sheds_definition`, and is merged by rows.
absl::Status RemoveTakenBackDefinitions(MergeStates* all, BranchChanges* changes,
                                        ObjectChanges* objects);

}  // namespace varve
