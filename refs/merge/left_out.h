// Takes objects, or the contents of a table, out of a branch's changes. Its snapshots stay, and
// list only what remains.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "catalog/action.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/row_merger.h"

namespace varve {

absl::Status LeaveOut(const std::set<int64_t>& objects, BranchChanges* changes);

// Leaves of the table's files and inlined rows only those that `merged` keeps, and of the inlined
// tables that the branch has created, those that the request names.
absl::Status KeepOnlyMergedRows(const RowMergeRequest& request, const RowMergeResult& merged,
                                BranchChanges* changes);

// Calls `edit` with what each of the branch's snapshots lists in changes_made.
absl::Status EditActions(BranchChanges* changes,
                         absl::FunctionRef<void(int64_t snapshot, std::vector<Action>*)> edit);

}  // namespace varve
