// What a merge or an update commits: the branch's changes, made to follow main's.
//
// Thread-safety: one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "catalog/commit.h"
#include "catalog/row_transaction.h"
#include "lake/guard/row_laws.h"
#include "lake/row_merger.h"
#include "refs/ancestry.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/merge.h"
#include "refs/merge/shifts.h"

namespace varve {

struct MergePlan {
  MergeSides sides;
  BranchChanges changes;
  Shifts shifts;
  std::map<int64_t, RowMergeResult> merged_rows;  // by the branch's table id
  std::set<int64_t> chosen;                       // the objects that the selection takes
  std::map<int64_t, CountRange> growth;           // of tables, as reported
  TakenPart part;
  bool has_main_changed = false;  // only if the request is for a fast-forward
  MergeReport report;
};

// `target` reads sides.main. Aborted: the row merger would have to read files, and may not.
absl::StatusOr<MergePlan> PlanMerge(MergeSides sides, const RowTransaction& target,
                                    const MergeRequest& request);

// FailedPrecondition with all conflicts of the plan. `verb`: "merge".
absl::Status ConflictError(const MergePlan& plan, std::string_view verb);

// Of the branch's own files, those that the merged changes do not name.
absl::StatusOr<std::vector<ScheduledPath>> FindDiscardedFiles(const MergePlan& plan);

}  // namespace varve
