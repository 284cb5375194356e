// Keeps a merge from publishing files that are no longer in storage.
//
// Clients may reach storage that the server cannot. So a file counts as lost only if it is below
// the data path, and the server demonstrably sees that path (refs/missing_files.h).
//
// Cost: one request for each file that the branch has added, several at a time.
//
// Thread-safety: free functions.
#pragma once

#include "absl/status/status.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/object_changes.h"

namespace varve {

// Refuses the tables to which the branch has added a data file or delete file that is lost.
absl::Status FindLostFiles(const MergeSides& sides, const BranchChanges& changes,
                           ObjectChanges* objects);

}  // namespace varve
