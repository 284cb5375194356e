// Whether the changes of both sides to one table combine (docs/branches.md, "Merge results").
//
// The catalog decides for definitions. Of rows it knows only which data file a delete belongs to,
// and the position of an inlined one. Where that is not enough, the table is merged by rows.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/merge_states.h"
#include "refs/merge/object_changes.h"
#include "refs/merge/shifts.h"

namespace varve {

// Why the changes do not combine; empty if they do. Sets `by_rows` if they do not as they are
// stored.
absl::StatusOr<std::string> CompareTable(MergeStates* all, const BranchChanges& changes,
                                         const Shifts& shifts, int64_t table, BranchChange* object);

// Whether the statistics of the branch's files hold for main's columns.
bool MayKeepFiles(const ObjectStates& states, const BranchChange& object);
// The table's inlined tables on the branch whose rows main would read with the right columns.
absl::StatusOr<std::set<std::string>> FindKeepableInlined(const MergeSides& sides,
                                                          const ObjectStates& states, int64_t table,
                                                          bool is_squashed);
// Whether the branch has created or filled any other.
bool HasUnkeepableInlined(const BranchChanges& changes, int64_t table,
                          const std::set<std::string>& keepable);

// Empty if they combine. Also for a view. Requires: all three states have the object.
std::string CompareNamesAndComments(const ObjectStates& states, const BranchChange& object);

}  // namespace varve
