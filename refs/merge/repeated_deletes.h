// Rows that a merge removed, an undo brought back, and a later commit deleted again. The three
// states of an unmerge do not show them, so this reads the snapshots of the undos.
//
// Thread-safety: a free function.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "lake/row_merger.h"
#include "refs/merge/last_merge.h"

namespace varve {

// The text of a conflict; empty if the table has no such rows. `later` are the commits after the
// merge, and `merger` may be null. Requires: `now` has the merge.
absl::StatusOr<std::string> FindRepeatedDeletes(const TableState& now, const LastMerge& merge,
                                                const LaterCommits& later, RowMerger* merger);

}  // namespace varve
