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
#include "refs/merge/object_changes.h"
#include "refs/merge/shifts.h"

namespace varve {

// Sets `conflict` or `by_rows` if they do not combine as they are stored.
// Requires: both sides have acts in `object`.
absl::Status CompareTable(const MergeSides& sides, const BranchChanges& changes,
                          const Shifts& shifts, int64_t table, BranchChange* object);

// Whether the statistics of the branch's files hold for main's columns.
absl::StatusOr<bool> MayKeepFiles(const MergeSides& sides, int64_t table,
                                  const BranchChange& object);
// The table's inlined tables on the branch whose rows main would read with the right columns.
absl::StatusOr<std::set<std::string>> FindKeepableInlined(const MergeSides& sides, int64_t table,
                                                          const BranchChange& object,
                                                          bool is_squashed);
// Whether the branch has created or filled any other.
bool HasUnkeepableInlined(const BranchChanges& changes, int64_t table,
                          const std::set<std::string>& keepable);

}  // namespace varve
