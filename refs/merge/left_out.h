// Takes objects, or the contents of a table, out of a branch's changes. Its snapshots stay, and
// list only what remains.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "catalog/action.h"
#include "lake/row_merger.h"
#include "refs/merge/branch_changes.h"

namespace varve {

enum class OptionsOfObjects : uint8_t { kLeftOut, kKept };
absl::Status LeaveOut(const std::set<int64_t>& objects, BranchChanges* changes,
                      OptionsOfObjects options = OptionsOfObjects::kLeftOut);

// Leaves of each object's definition only what has begun or ended after its snapshot, as if the
// branch had started there.
absl::Status LeaveOutEarlierDefinitions(const std::map<int64_t, SnapshotId>& objects,
                                        BranchChanges* changes);

// Leaves of the table's files and inlined rows only those that `merged` keeps, and of the inlined
// tables that the branch has created, those that the request names.
absl::Status KeepOnlyMergedRows(const RowMergeRequest& request, const RowMergeResult& merged,
                                BranchChanges* changes);

// Calls `edit` with what each of the branch's snapshots lists in changes_made.
absl::Status EditActions(BranchChanges* changes,
                         absl::FunctionRef<void(int64_t snapshot, std::vector<Action>*)> edit);

}  // namespace varve
