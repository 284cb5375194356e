// How many rows and files a branch has added to each table, and how many rows it has deleted.
//
// Thread-safety: free functions.
#pragma once

#include "absl/status/status.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/merge_states.h"
#include "refs/merge/object_changes.h"

namespace varve {

// Rows that a flush or a merge of files has only moved do not count.
absl::Status CountChangedRows(const MergeSides& sides, const BranchChanges& changes,
                              ObjectChanges* objects);

// Corrects the counts of tables that were dropped, undropped or rewritten.
absl::Status RecountRows(MergeStates* states, ObjectChanges* objects);

}  // namespace varve
