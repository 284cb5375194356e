// How far later commits have undone a merge in one table, where the three states of an unmerge do
// not show it.
//
// Thread-safety: free functions.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "lake/row_merger.h"
#include "refs/merge/last_merge.h"

namespace varve {

// Rows that the merge removed, an undo brought back, and a later commit deleted again. Returns the
// text of a conflict; empty if there are none. `later` are the commits after the
// merge, and `merger` may be null. Requires: `now` has the merge.
absl::StatusOr<std::string> FindRepeatedDeletes(const TableState& now, const LastMerge& merge,
                                                const LaterCommits& later, RowMerger* merger);

// Whether the table is known to have none of the changes between two earlier snapshots: no row
// that they added, and all that they removed.
absl::StatusOr<bool> LacksChanges(const TableState& now, SnapshotId before, SnapshotId after,
                                  RowMerger* merger);

}  // namespace varve
