#include "refs/merge/merge.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/audit.h"
#include "catalog/commit_view.h"
#include "catalog/ref_state.h"
#include "catalog/row_transaction.h"
#include "lake/retract/merge_action.h"
#include "refs/branch_doubts.h"
#include "refs/lifecycle.h"
#include "refs/merge/merge_commit.h"
#include "refs/merge/merge_plan.h"
#include "refs/merge/unmerge.h"
#include "refs/open_refs.h"

namespace varve {
namespace {

constexpr absl::Duration kLongestTurnForRows = absl::Minutes(5);

absl::StatusOr<MergePlan> PlanOnMain(const RowTransaction& main, const MergeRequest& request,
                                     RowMerger* merger) {
  VARVE_ASSIGN_OR_RETURN(MergeSides sides, MergeSides::Read(main.base(), request.branch));
  VARVE_RETURN_IF_ERROR(CheckMergeable(sides, "merge"));
  return PlanMerge(std::move(sides), main, request, merger);
}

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
  if (request.expected_state.value_or(plan.report.state) != plan.report.state) {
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
  if (request.fast_forward_only && sides.has_diverged()) {
    return CannotMerge(sides,
                       StrCat("this is no fast-forward; main has moved from snapshot ",
                              sides.fork.last_snapshot(), " to ", sides.main.last_snapshot()));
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
  if (request.dry_run) return PreviewMerge(main, request, *plan, rows);
  const MergeSides& sides = plan->sides;
  const auto check = [&](const CommitView& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const bool is_outdated, IsOutdated(sides, *commit.before()));
    return is_outdated ? absl::AbortedError("the lake has changed") : absl::OkStatus();
  };
  rows->AddCommitCheck(check);
  return CommitMerge(main, request, plan, rows,
                     [&](Commit* commit, const std::vector<ScheduledPath>& discarded) {
                       VARVE_RETURN_IF_ERROR(ScheduleDiscardedFiles(commit, discarded));
                       VARVE_RETURN_IF_ERROR(NoteMergeInFamily(commit, *sides.ref));
                       return RemoveRef(commit, *sides.ref);
                     });
}

// nullopt: the lake has changed meanwhile, or `*needs_rows` has become true. Until then no file is
// read, since the caller may have the commit turn.
absl::StatusOr<std::optional<MergeReport>> TryMerge(Catalog* main, const MergeRequest& request,
                                                    bool* needs_rows) {
  RowTransaction rows(
      main, request.dry_run ? RowTransaction::Base::kPublished : RowTransaction::Base::kWritten);
  RowMerger* const merger = *needs_rows || request.dry_run ? request.rows : nullptr;
  VARVE_ASSIGN_OR_RETURN(MergePlan plan, PlanOnMain(rows, request, merger));
  VARVE_RETURN_IF_ERROR(CheckConditions(plan, request));
  if (plan.needs_row_merger && merger != request.rows) {
    *needs_rows = true;
    return std::nullopt;
  }
  if (plan.report.has_conflicts()) {
    if (request.dry_run) return std::move(plan.report);
    return ConflictError(plan, "merge");
  }
  const absl::Status status = CommitToMain(*main, request, &plan, &rows);
  if (status.ok()) return std::move(plan.report);
  // A rival's commit fails this one in many ways, also before its checks run.
  VARVE_ASSIGN_OR_RETURN(const bool is_outdated, IsOutdated(plan.sides, *main->Written().state()));
  if (is_outdated && main->takes_commits()) return std::nullopt;
  return status;
}

// Fetches and compares the files while others commit, so that they wait only for the rest.
absl::StatusOr<CommitTurn::Token> PrepareRows(Catalog* main, const MergeRequest& request) {
  request.release_turn();
  const RowTransaction rows(main);
  VARVE_ASSIGN_OR_RETURN(const MergePlan plan, PlanOnMain(rows, request, request.rows));
  if (plan.report.has_conflicts()) return ConflictError(plan, "merge");
  return TakeTurnForRows(*main);
}

// The answer to a merge can be lost. `missing` unless the last branch of this name was merged.
absl::StatusOr<MergeReport> FindEarlierMerge(Catalog* main, const MergeRequest& request,
                                             const absl::Status& missing) {
  const ReadView view = main->Written();
  VARVE_RETURN_IF_ERROR(main->WaitForPublication(view));
  AuditEntry last;
  VARVE_RETURN_IF_ERROR(ReadAudit(*view.state(), [&](const AuditEntry& entry) {
    if (entry.object == request.branch && entry.action.ends_with(" branch")) last = entry;
    return absl::OkStatus();
  }));
  if (last.action != kMergeAction || !last.detail.starts_with(kHeadDetail)) return missing;
  const std::string detail = last.detail.substr(kHeadDetail.size());
  const size_t split = detail.find(kStateDetail);
  const SnapshotId head = ParseNumber<SnapshotId>(detail.substr(0, split)).value_or(0);
  const std::string state =
      split == std::string::npos ? "unknown" : detail.substr(split + kStateDetail.size());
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
  if (last.first_snapshot.has_value() && last.last_snapshot.has_value()) {
    VARVE_ASSIGN_OR_RETURN(
        const bool is_undone,
        WasMergeUndone(view, request.branch, *last.first_snapshot, *last.last_snapshot));
    if (is_undone) {
      return absl::FailedPreconditionError(
          StrCat("branch '", request.branch,
                 "' was merged, and the merge was undone; to get its "
                 "rows back, run 'varve restore' with --to=",
                 *last.last_snapshot));
    }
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
  bool needs_rows = false;
  CommitTurn::Token turn;
  for (int attempt = 0; attempt < kMergeAttempts; ++attempt) {
    const auto ref = FindRef(*main->Written().state(), request.branch);
    if (!ref.ok()) return FindEarlierMerge(main, request, ref.status());
    if (attempt == 0) VARVE_RETURN_IF_ERROR(CheckNoCommitIsAbandoned(*main, **ref));
    if (needs_rows && turn == nullptr) {
      VARVE_ASSIGN_OR_RETURN(turn, PrepareRows(main, request));
    }
    std::optional<MergeReport> report;
    const auto merge = [&]() -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(report, TryMerge(main, request, &needs_rows));
      return absl::OkStatus();
    };
    VARVE_RETURN_IF_ERROR(request.dry_run ? merge() : WithoutCommitsOfRef(*main, **ref, merge));
    if (report.has_value()) return *std::move(report);
  }
  return absl::AbortedError(StrCat("branch '", request.branch,
                                   "' was not merged: main changed during ", kMergeAttempts,
                                   " attempts; run the merge again"));
}

absl::StatusOr<MergeReport> DiffBranch(Catalog* main, MergeRequest request) {
  request.dry_run = true;
  RowTransaction rows(main);
  VARVE_ASSIGN_OR_RETURN(MergeSides sides, MergeSides::Read(rows.base(), request.branch));
  MergeReport report{.head = sides.branch.last_snapshot()};
  absl::Status status = CheckMergeable(sides, "merge");
  if (status.ok()) {
    VARVE_ASSIGN_OR_RETURN(MergePlan plan,
                           PlanMerge(std::move(sides), rows, request, request.rows));
    if (!plan.report.has_conflicts()) status = PreviewMerge(*main, request, plan, &rows);
    report = std::move(plan.report);
  }
  if (!status.ok()) {
    report.objects.push_back(
        {.name = request.branch, .kind = "branch", .conflict = std::string(MessageOf(status))});
  }
  return report;
}

CommitTurn::Token TakeTurnForRows(const Catalog& main) {
  return main.listener<CommitTurn>().Take(kLongestTurnForRows, [] { return false; });
}

}  // namespace varve
