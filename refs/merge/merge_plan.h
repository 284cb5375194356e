// What a merge or an update commits: the branch's changes, made to follow main's.
//
// Thread-safety: one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "catalog/commit.h"
#include "catalog/row_transaction.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/merge.h"
#include "refs/merge/row_merger.h"
#include "refs/merge/shifts.h"

namespace varve {

struct MergePlan {
  MergeSides sides;
  BranchChanges changes;
  Shifts shifts;
  std::map<int64_t, RowMergeResult> merged_rows;  // by the branch's table id
  bool needs_row_merger = false;                  // if there was none, the plan has conflicts
  MergeReport report;
};

// `target` reads sides.main. `request.rows` is not used; `merger` may be null.
absl::StatusOr<MergePlan> PlanMerge(MergeSides sides, const RowTransaction& target,
                                    const MergeRequest& request, RowMerger* merger);

// FailedPrecondition with all conflicts of the plan. `verb`: "merge".
absl::Status ConflictError(const MergePlan& plan, std::string_view verb);

// Of the branch's own files, those that the merged changes do not name.
absl::StatusOr<std::vector<ScheduledPath>> FindDiscardedFiles(const MergePlan& plan);

}  // namespace varve
