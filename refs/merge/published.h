// The changes of a stacked branch that main has already, from the merge of its parent or its child
// (refs/ancestry.h). Each such object gets the last common snapshot as its base. So does a table
// that both sides have undropped.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lake/row_merger.h"
#include "refs/merge/branch_changes.h"

namespace varve {

// The own snapshots that have changed each object.
using SnapshotsOfObjects = std::map<int64_t, std::set<SnapshotId>>;
absl::StatusOr<SnapshotsOfObjects> FindSnapshotsOfObjects(const MergeSides& sides,
                                                          const BranchChanges& changes);

// Fills in `published` and the `twins` of tables and views, and moves `start` past the snapshots of
// which nothing is left. The contents of a table that has changed since must be merged by rows.
// `merger` may be null.
absl::Status RemovePublishedChanges(MergeSides* sides, BranchChanges* changes, RowMerger* merger);

// Among the objects that a merge has left out: what was done to a table before its drop.
std::string KeyOfChangesBeforeDrop(const std::string& table);

}  // namespace varve
