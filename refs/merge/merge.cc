#include "refs/merge/merge.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/audit.h"
#include "catalog/audit_actions.h"
#include "catalog/commit_view.h"
#include "catalog/ref_state.h"
#include "catalog/row_transaction.h"
#include "refs/ancestry.h"
#include "refs/branch_doubts.h"
#include "refs/lifecycle.h"
#include "refs/merge/last_merge.h"
#include "refs/merge/merge_commit.h"
#include "refs/merge/merge_plan.h"
#include "refs/merge/side_tiers.h"
#include "refs/open_refs.h"
#include "refs/ref_id.h"

namespace varve {
namespace {

absl::Status CannotMerge(const MergeSides& sides, std::string_view why) {
  return absl::FailedPreconditionError(StrCat("cannot merge ", sides.ref->Label(), ": ", why));
}

// Setting an option makes no snapshot.
absl::Status CheckNoOptionIsLater(const MergeSides& sides, const ChangedRelation& options) {
  const SnapshotId head = sides.branch.last_snapshot();
  VARVE_ASSIGN_OR_RETURN(const auto snapshot,
                         LastVersion(sides.branch, kSnapshot, static_cast<int64_t>(head)));
  for (const ChangedVersion& option : options.versions) {
    VARVE_ASSIGN_OR_RETURN(const auto now,
                           LastVersionLike(sides.branch, *options.schema, option.row()));
    // Nothing tells when a row was erased.
    if (snapshot.has_value() && (now.has_value() ? now->csn : sides.branch.csn()) > snapshot->csn) {
      return CannotMerge(
          sides,
          StrCat("the option ", options.Text(option.row(), "key"), " was set after snapshot ", head,
                 "; audit the branch with 'varve branch diff', and pass the state "
                 "that it shows to --expect-state"));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckConditions(const MergePlan& plan, const MergeRequest& request) {
  const MergeSides& sides = plan.sides;
  const SnapshotId head = sides.branch.last_snapshot();
  if (request.expected_state.has_value() &&
      !IsStateOfBranch(*request.expected_state, *sides.ref, sides.branch.csn())) {
    return CannotMerge(sides, StrCat("its state is ", plan.report.state, ", not the expected ",
                                     *request.expected_state));
  }
  if (request.expected_head.value_or(head) != head) {
    return CannotMerge(sides, StrCat("its head is snapshot ", head, ", not the expected ",
                                     *request.expected_head));
  }
  if (request.expected_head.has_value() && !request.expected_state.has_value()) {
    VARVE_RETURN_IF_ERROR(CheckNoOptionIsLater(sides, plan.changes.Of(kMetadata)));
  }
  if (plan.has_main_changed) {
    return CannotMerge(sides, StrCat("this is no fast-forward; main has moved from snapshot ",
                                     sides.ref->shared, " to ", sides.main.last_snapshot()));
  }
  return absl::OkStatus();
}

// A relative whose update has joined snapshots has no merge base once a part of them is merged.
absl::Status FindStrandedBranches(const MergeRequest& request, MergePlan* plan) {
  const Ref& merged = *plan->sides.ref;
  for (const auto& [name, ref] : *plan->sides.lake->refs) {
    if (ref->is_tag || ref->family != merged.family || ref->fork == merged.fork ||
        !ref->merge_obstacle.empty() ||
        RelativeAfterMerge(merged, plan->part, *ref).merge_obstacle.empty()) {
      continue;
    }
    if (!request.may_write(name)) {
      return CannotMerge(
          plan->sides,
          StrCat(
              ref->Label(),
              ", which you may not write, could no longer be merged, "
              "because its update has joined shared snapshots with its own; have it merged first"));
    }
    plan->report.stranded.push_back(name);
  }
  return absl::OkStatus();
}

// Whether main or the branch is no longer as the plan has read it.
absl::StatusOr<bool> IsOutdated(const MergeSides& sides, const CatalogState& main) {
  if (!ListsRef(*main.refs, *sides.ref)) return true;
  VARVE_ASSIGN_OR_RETURN(const Csn head, HeadCsnOf(main, *sides.ref));
  if (head != sides.branch.csn()) return true;
  return HasChangedSince(main, sides.main.csn());
}

absl::Status CommitToMain(const Catalog& main, const MergeRequest& request, MergePlan* plan,
                          RowTransaction* rows) {
  const MergeSides& sides = plan->sides;
  const auto check = [&](const CommitView& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const bool is_outdated, IsOutdated(sides, *commit.before()));
    return is_outdated ? absl::AbortedError("the lake has changed") : absl::OkStatus();
  };
  rows->AddCommitCheck(check);
  return CommitMerge(main, request, plan, rows,
                     [&](Commit* commit, const std::vector<ScheduledPath>& discarded) {
                       VARVE_RETURN_IF_ERROR(ScheduleDiscardedFiles(commit, discarded));
                       VARVE_RETURN_IF_ERROR(NoteMergeInFamily(commit, *sides.ref, plan->part));
                       return RemoveRef(commit, *sides.ref);
                     });
}

// Without `commits`, it only prepares the files, or previews a dry run. Aborted: try again.
absl::StatusOr<MergeReport> TryMerge(Catalog* main, const MergeRequest& request, bool commits) {
  RowTransaction rows(main,
                      commits ? RowTransaction::Base::kWritten : RowTransaction::Base::kPublished);
  VARVE_ASSIGN_OR_RETURN(MergeSides sides,
                         ReadSidesWithTiers(*main, rows.base(), request.branch, request.branch_id));
  VARVE_RETURN_IF_ERROR(CheckMergeable(sides, "merge"));
  VARVE_ASSIGN_OR_RETURN(MergePlan plan, PlanMerge(std::move(sides), rows, request));
  VARVE_RETURN_IF_ERROR(CheckConditions(plan, request));
  if (plan.report.has_conflicts()) {
    if (request.dry_run) return std::move(plan.report);
    return ConflictError(plan, "merge");
  }
  VARVE_RETURN_IF_ERROR(FindStrandedBranches(request, &plan));
  const absl::Status status = commits           ? CommitToMain(*main, request, &plan, &rows)
                              : request.dry_run ? PreviewMerge(*main, request, plan, &rows)
                                                : UploadMerge(*main, request, plan, &rows);
  if (status.ok()) return std::move(plan.report);
  if (request.dry_run) return status;
  // A rival's commit fails this one in many ways, also before its checks run.
  VARVE_ASSIGN_OR_RETURN(const bool is_outdated, IsOutdated(plan.sides, *main->Written().state()));
  return is_outdated && main->takes_commits() ? absl::AbortedError("the lake has changed") : status;
}

// The answer to a merge can be lost. `missing` unless the last branch of this name was merged.
absl::StatusOr<MergeReport> FindEarlierMerge(Catalog* main, const MergeRequest& request,
                                             const absl::Status& missing) {
  const ReadView view = main->Written();
  VARVE_RETURN_IF_ERROR(main->WaitForPublication(view));
  AuditEntry last;
  AuditEntry discard;
  bool is_undone = false;
  bool is_retracted = false;
  VARVE_RETURN_IF_ERROR(ReadAudit(*view.state(), [&](const AuditEntry& entry) {
    is_retracted |= entry.action == kRetractAction && last.last_snapshot.has_value() &&
                    entry.last_snapshot == last.last_snapshot;
    if (entry.object != request.branch) return absl::OkStatus();
    if (entry.action.ends_with(" branch")) {
      last = entry;
      is_undone = is_retracted = false;
    }
    if (entry.action == kDiscardAction) discard = entry;
    is_undone |= entry.action == kUnmergeAction || entry.action == kUnmergeRowsAction;
    return absl::OkStatus();
  }));
  if (last.action != kMergeAction || !last.detail.starts_with(kHeadDetail)) return missing;
  const std::string detail = last.detail.substr(kHeadDetail.size());
  const size_t split = detail.find(kStateDetail);
  const SnapshotId head = ParseNumber<SnapshotId>(detail.substr(0, split)).value_or(0);
  const std::string state =
      split == std::string::npos ? "unknown" : detail.substr(split + kStateDetail.size());
  if (request.branch_id.has_value() && !state.starts_with(*request.branch_id + ".")) return missing;
  if (request.expected_state.value_or(state) != state) {
    return absl::FailedPreconditionError(StrCat("branch '", request.branch,
                                                "' was merged in state ", state,
                                                ", not the expected ", *request.expected_state));
  }
  if (request.expected_head.value_or(head) != head) {
    return absl::FailedPreconditionError(StrCat("branch '", request.branch,
                                                "' was merged with its head at snapshot ", head,
                                                ", not the expected ", *request.expected_head));
  }
  if (discard.csn == last.csn && !discard.detail.starts_with(SelectionText(request.selection))) {
    return absl::FailedPreconditionError(
        StrCat("branch '", request.branch, "' was merged and dropped, and ", discard.detail));
  }
  if (is_retracted) {
    return absl::FailedPreconditionError(
        StrCat("branch '", request.branch, "' was merged, and the merge was retracted"));
  }
  if (is_undone) {
    return absl::FailedPreconditionError(
        StrCat("branch '", request.branch,
               "' was merged, and the merge was undone; to get its "
               "rows back, run 'varve restore' with --to=",
               last.last_snapshot.value_or(0)));
  }
  return MergeReport{.head = head,
                     .first_snapshot = last.first_snapshot.value_or(1),
                     .last_snapshot = last.last_snapshot.value_or(0),
                     .merged_earlier = last.time,
                     .state = state};
}

}  // namespace

bool MergeReport::has_conflicts() const {
  return std::ranges::any_of(objects,
                             [](const BranchChange& one) { return !one.conflict.empty(); });
}

absl::StatusOr<MergeReport> MergeBranch(Catalog* main, const MergeRequest& request) {
  // No later attempt may publish a branch that has replaced this one.
  MergeRequest bound = request;
  if (const auto ref = FindRef(*main->Written().state(), request.branch); ref.ok()) {
    bound.branch_id = request.branch_id.value_or(StrCat(IdOfRef(**ref)));
    VARVE_RETURN_IF_ERROR(CheckNoCommitIsAbandoned(*main, **ref));
    PrepareTiersOfBranch(main, request.branch);
  }
  MergeReport report;
  const auto attempt = [&](bool commits) -> absl::Status {
    const auto ref = FindRef(*main->Written().state(), request.branch);
    const auto merge = [&]() -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(report, ref.ok() ? TryMerge(main, bound, commits)
                                              : FindEarlierMerge(main, bound, ref.status()));
      return absl::OkStatus();
    };
    return commits && ref.ok() ? WithoutCommitsOfRef(*main, **ref, merge) : merge();
  };
  VARVE_RETURN_IF_ERROR(request.dry_run ? attempt(/*commits=*/false)
                                        : CommitInShortTurn(*main, request.rows, attempt));
  return report;
}

absl::StatusOr<MergeReport> DiffBranch(Catalog* main, MergeRequest request) {
  request.dry_run = true;
  RowTransaction rows(main);
  VARVE_ASSIGN_OR_RETURN(MergeSides sides,
                         ReadSidesWithTiers(*main, rows.base(), request.branch, request.branch_id));
  MergeReport report{.head = sides.branch.last_snapshot()};
  absl::Status status = CheckMergeable(sides, "merge");
  if (status.ok()) {
    VARVE_ASSIGN_OR_RETURN(MergePlan plan, PlanMerge(std::move(sides), rows, request));
    if (!plan.report.has_conflicts()) {
      status = FindStrandedBranches(request, &plan);
      if (status.ok()) status = PreviewMerge(*main, request, plan, &rows);
    }
    report = std::move(plan.report);
  }
  if (!status.ok()) {
    report.objects.push_back(
        {.name = request.branch, .kind = "branch", .conflict = std::string(MessageOf(status))});
  }
  return report;
}

}  // namespace varve
