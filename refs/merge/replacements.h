// Carries the replacements of a branch (catalog/replacements.h) over to main.
//
// The net changes of a merge tell only what the branch has replaced of main's files. To tag one of
// the branch's snapshots, main also needs the files that the branch has both written and replaced.
//
// Thread-safety: a free function; it needs main's commit lock.
#pragma once

#include "absl/status/status.h"
#include "catalog/commit.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/shifts.h"

namespace varve {

// Does nothing if main has moved or snapshots are renumbered: those files then hold numbers that
// mean something else.
absl::Status CarryReplacements(const MergeSides& sides, const Shifts& shifts, Commit* commit);

}  // namespace varve
