// What both sides have done alike, though with other ids: they have created a schema, dropped an
// object, or written a view or a macro again, as dbt does in every run.
//
// Thread-safety: a free function.
#pragma once

#include "absl/status/status.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/object_changes.h"

namespace varve {

// Leaves such changes out, and adds to the `twins` what stands for the branch's objects on main.
absl::Status RemoveEqualChanges(MergeSides* sides, BranchChanges* changes, ObjectChanges* objects);

}  // namespace varve
