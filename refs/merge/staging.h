// Puts the shifted changes of a branch into a transaction on main.
//
// Thread-safety: as the transaction. Requires: it reads sides.main, and there is no conflict.
#pragma once

#include <cstdint>
#include <map>

#include "absl/status/status.h"
#include "catalog/row_transaction.h"
#include "lake/row_merger.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/shifts.h"

namespace varve {

// All changes but those of StageOwnGarbage. The snapshots are dated at the merge.
absl::Status StageChanges(const MergeSides& sides, const BranchChanges& changes,
                          const Shifts& shifts,
                          const std::map<int64_t, RowMergeResult>& merged_rows,
                          RowTransaction* main);

// Schedules the files that the branch has both written and replaced. They were never main's, so
// this needs no right there: dropping the branch would schedule them too.
absl::Status StageOwnGarbage(const BranchChanges& changes, const Shifts& shifts,
                             RowTransaction* main);

}  // namespace varve
