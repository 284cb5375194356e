// Which objects of a branch a merge or an update takes.
//
// Thread-safety: a value type and a free function.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/object_changes.h"

namespace varve {

// Each is a list of names as people write them, with commas between; empty: no restriction. A name
// is the one at the fork or the latest one. It is resolved among the changed objects as by
// NameIndex, else among their schemas, and may be the key of an option.
struct MergeSelection {
  std::string only;
  std::string exclude;

  bool empty() const { return only.empty() && exclude.empty(); }
};

struct Discarded {
  std::vector<std::string> names;  // of objects and options
  std::set<std::string> keys;      // KeyOfObject
};

// Removes the other objects and options from both.
// Errors: NotFound (a name matches nothing that the branch has changed), InvalidArgument (it
// matches several).
absl::StatusOr<Discarded> ApplySelection(const MergeSides& sides, const MergeSelection& selection,
                                         BranchChanges* changes, ObjectChanges* objects);

}  // namespace varve
