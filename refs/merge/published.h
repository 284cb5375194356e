// The changes of a stacked branch that main has already, from the merge of its parent or its child
// (refs/ancestry.h). Each such object gets the last common snapshot as its base.
//
// Thread-safety: a free function.
#pragma once

#include "absl/status/status.h"
#include "refs/merge/branch_changes.h"

namespace varve {

// Fills in `published` and the `twins` of tables and views, and moves `start` past the snapshots of
// which nothing is left. The contents of a table that has changed since must be merged by rows.
absl::Status RemovePublishedChanges(MergeSides* sides, BranchChanges* changes);

}  // namespace varve
