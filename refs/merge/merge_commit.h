// Commits a MergePlan to its target, which is main or the successor of the branch.
//
// Thread-safety: as the transaction.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "refs/merge/merge_plan.h"

namespace varve {

// In the audit entry of a merge: "head 7, state 12.19". Release 0.3 did not note the state.
inline constexpr std::string_view kHeadDetail = "head ";
inline constexpr std::string_view kStateDetail = ", state ";

// The audit entry beside that of a merge whose selection has discarded something. Its detail begins
// with SelectionText.
inline constexpr std::string_view kDiscardAction = "discard";
std::string SelectionText(const MergeSelection& selection);

// FailedPrecondition if no request could merge the branch. `verb`: "merge".
absl::Status CheckMergeable(const MergeSides& sides, std::string_view verb);

// Makes the checks of the commit pipeline.
absl::Status PreviewMerge(const Catalog& target, const MergeRequest& request, const MergePlan& plan,
                          RowTransaction* rows);

// Writes the plan's files, unless the merge would be refused.
absl::Status UploadMerge(const Catalog& target, const MergeRequest& request, const MergePlan& plan,
                         RowTransaction* rows);

// Writes those that are left, and commits. `finish` runs in that commit, and gets the branch's
// files that are no longer needed. Requires: the plan has no conflict.
using FinishMerge = std::function<absl::Status(Commit* commit, std::vector<ScheduledPath> paths)>;
absl::Status CommitMerge(const Catalog& target, const MergeRequest& request, MergePlan* plan,
                         RowTransaction* rows, const FinishMerge& finish);

}  // namespace varve
