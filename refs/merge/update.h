// Puts a branch's changes on top of main as it is now. It is a merge into a new branch, which then
// takes the place of the old one (docs/decisions/0034-merge.md).
//
// Thread-safety: a free function, from any thread. `main` is never a ref's catalog.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "lake/access/lake_rights.h"
#include "refs/merge/merge.h"

namespace varve {

struct UpdateReport {
  // Its snapshots are those of the updated branch.
  MergeReport merge;
  std::shared_ptr<const Ref> branch;
  bool is_changed = false;  // false: the branch was up to date
  // The branch's own schemas and views that main has made alike, and main's, which replace them.
  std::vector<std::pair<LakeObject, LakeObject>> replaced = {};
};

// On error the branch is as it was. Errors: as MergeBranch.
// Requires: the request is no dry run, and has no conditions.
absl::StatusOr<UpdateReport> UpdateBranch(Catalog* main, const MergeRequest& request);

}  // namespace varve
