// Which objects of a branch a merge or an update takes.
//
// Thread-safety: a value type and a free function.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/object_changes.h"

namespace varve {

// Each is a list of names as people write them, with commas between; empty: no restriction. A name
// is the one at the fork or the latest one. It may be that of a schema, or the key of an option.
struct MergeSelection {
  std::string only;
  std::string exclude;

  bool empty() const { return only.empty() && exclude.empty(); }
};

// Removes the other objects and options from both, and returns their names.
// Errors: NotFound (a name matches nothing that the branch has changed), InvalidArgument.
absl::StatusOr<std::vector<std::string>> ApplySelection(const MergeSides& sides,
                                                        const MergeSelection& selection,
                                                        BranchChanges* changes,
                                                        ObjectChanges* objects);

}  // namespace varve
