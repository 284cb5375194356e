// Merges a branch into main (docs/decisions/0034-merge.md). The result is the lake that committing
// main's changes first and then the branch's would give.
//
// Thread-safety: free functions, from any thread. `main` is never a ref's catalog.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "lake/access/lake_rights.h"
#include "lake/guard/guard_mode.h"
#include "lake/row_merger.h"
#include "refs/merge/object_changes.h"
#include "refs/merge/selection.h"

namespace varve {

struct MergeRequest {
  std::string branch;
  std::optional<SnapshotId> expected_head;  // of the branch
  bool fast_forward_only = false;
  bool dry_run = false;
  LakeRights rights = LakeRights::Unlimited();  // of the caller, on main
  GuardMode guard = GuardMode::kRefuse;
  std::optional<std::string> expected_state;  // MergeReport::state
  MergeSelection selection;
  bool squash = false;
  RowMerger* rows = nullptr;  // null: a table that needs one is a conflict
  bool strict = false;        // a table whose rows both sides have changed is a conflict
  // Whether the caller may write another branch, and so may leave it unable to merge.
  std::function<bool(const std::string& branch)> may_write = [](const std::string&) {
    return true;
  };
  std::optional<std::string> branch_id = {};  // that it must have (ref_id.h)
};

struct MergeReport {
  std::vector<BranchChange> objects;  // by name
  SnapshotId head = 0;                // of the branch
  // What the branch's snapshots are on main. It has none if `last_snapshot` is the lower one.
  SnapshotId first_snapshot = 0;
  SnapshotId last_snapshot = 0;
  // Set if the branch is gone because an earlier call has merged it; `objects` is empty then.
  std::optional<absl::Time> merged_earlier;
  std::string state;  // of the branch; it changes with every commit, also one without a snapshot
  std::vector<std::string> discarded;      // what the selection leaves out
  std::vector<std::string> stranded = {};  // the branches that can no longer be merged or updated

  bool has_conflicts() const;
};

// One commit of main publishes the branch's changes and removes it. On error neither has changed.
// A dry run reports conflicts; a merge fails with all of them in its message.
// Errors: NotFound, FailedPrecondition (a conflict, or a condition of the request),
// PermissionDenied, those of the commit guard, Aborted (main never stood still).
// Requires: the caller does not have the commit turn.
absl::StatusOr<MergeReport> MergeBranch(Catalog* main, const MergeRequest& request);

// What a merge would report now, whoever may run it. If the merge as a whole would be refused, as
// by the commit guard, the last object is the branch itself, with the reason as its conflict.
absl::StatusOr<MergeReport> DiffBranch(Catalog* main, MergeRequest request);

}  // namespace varve
