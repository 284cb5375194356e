// Files with snapshot numbers inside: flushed and merged data files, and delete files that hold the
// deletes of several snapshots. If only the catalog were shifted, the present would be right and
// the past wrong. So where main has moved, their tables are merged by rows (row_merger.h).
//
// Thread-safety: free functions.
#pragma once

#include "refs/merge/branch_changes.h"
#include "refs/merge/object_changes.h"

namespace varve {

void MarkTablesWithStampedFiles(const MergeSides& sides, const BranchChanges& changes,
                                ObjectChanges* objects);

// Whether it would mark any. Requires: no table is marked yet.
bool HasStampedFiles(const MergeSides& sides, const BranchChanges& changes, ObjectChanges objects);

}  // namespace varve
