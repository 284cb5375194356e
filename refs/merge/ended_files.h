// The file rows that a branch has ended only because they were there. Maintenance on main may have
// replaced or erased them, which is no conflict.
//
// Thread-safety: free functions.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/object_changes.h"
#include "refs/merge/shifts.h"

namespace varve {

// Takes out of `changes` the ends that the drop of a table has set, and those of delete files that
// main has expired with their data file. Fills in its `dropped_tables`.
absl::Status RemoveIncidentalEnds(const MergeSides& sides, const ObjectChanges& objects,
                                  BranchChanges* changes);

// Ends the files that the dropped tables have on main. Requires: all other changes are staged.
absl::Status EndFilesOfDroppedTables(const BranchChanges& changes, const Shifts& shifts,
                                     RowTransaction* main);

}  // namespace varve
