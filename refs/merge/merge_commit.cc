#include "refs/merge/merge_commit.h"

#include <algorithm>
#include <cassert>
#include <string>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/actor.h"
#include "catalog/audit.h"
#include "catalog/audit_actions.h"
#include "catalog/committers.h"
#include "catalog/restore_guard.h"
#include "lake/access/permitted_rows.h"
#include "lake/commit_pipeline.h"
#include "refs/merge/former_types.h"
#include "refs/merge/postcondition.h"
#include "refs/merge/replacements.h"
#include "refs/merge/staging.h"

namespace varve {
namespace {

std::vector<AuditEntry> AuditOfMerge(const MergeRequest& request, const MergePlan& plan) {
  AuditEntry entry{
      .time = absl::Now(),
      .actor = ThisActor(),
      .action = std::string(kMergeAction),
      .object = plan.sides.ref->name,
      .detail = StrCat(kHeadDetail, plan.report.head, kStateDetail, plan.report.state)};
  if (plan.report.first_snapshot <= plan.report.last_snapshot) {
    entry.first_snapshot = plan.report.first_snapshot;
    entry.last_snapshot = plan.report.last_snapshot;
  }
  if (plan.report.discarded.empty()) return {entry};
  AuditEntry discard = entry;
  discard.action = kDiscardAction;
  discard.detail = StrCat(SelectionText(request.selection), StrJoin(plan.report.discarded, ", "));
  return {entry, discard};
}

absl::Status CheckOutcome(const MergePlan& plan, const CommitView& commit) {
  const Postcondition expected{
      .source = plan.sides.branch,
      .base_of = [&](int64_t object) { return plan.sides.BaseOf(object); },
      .id_on_target = [&](int64_t object) { return plan.shifts.IdOf(object); },
      .objects = plan.chosen,
      .growth = plan.growth};
  return expected.Check(commit);
}

absl::Status StageServerRows(const MergePlan& plan, RowTransaction* rows) {
  for (const auto& [table, growth] : plan.growth) {
    if (const std::optional<int64_t> on_target = plan.shifts.IdOf(table)) {
      VARVE_RETURN_IF_ERROR(StageFormerTypes({plan.sides.branch, table}, *on_target, rows));
    }
  }
  return StageOwnGarbage(plan.changes, plan.shifts, rows);
}

absl::Status StageMerge(const Catalog& target, const MergeRequest& request, const MergePlan& plan,
                        bool is_dry_run, RowTransaction* rows) {
  VARVE_RETURN_IF_ERROR(
      StageChanges(plan.sides, plan.changes, plan.shifts, plan.merged_rows, rows));
  const ProtectedRows protected_rows(&target, rows);
  PermittedRows permitted(rows, &protected_rows);
  permitted.SetRights(request.rights);
  PendingCommit pending{
      .origin = CommitOrigin::kMerge,
      .guard = request.guard,
      .is_dry_run = is_dry_run,
      .permitted = &permitted,
      .stage_server_rows = [&] { return StageServerRows(plan, rows); },
      .postcondition = [&](const CommitView& commit) { return CheckOutcome(plan, commit); },
      .audit = [&] { return AuditOfMerge(request, plan); }};
  VARVE_ASSIGN_OR_RETURN(const bool has_restored, HasRestored(*plan.sides.branch.state()));
  if (has_restored) pending.restores_from = plan.sides.main.csn();
  for (const auto& [table, merged] : plan.merged_rows) {
    for (const auto& [path, file] : merged.uploads) pending.outputs.insert(path);
  }
  return RunCommitPipeline(target, pending, rows);
}

absl::Status UploadFilesOf(const MergePlan& plan, RowMerger* merger) {
  for (const auto& [table, merged] : plan.merged_rows)
    VARVE_RETURN_IF_ERROR(merger->Upload(merged));
  return absl::OkStatus();
}

absl::Status CarryHistory(const MergePlan& plan, bool is_whole, Commit* commit) {
  const MergeSides& sides = plan.sides;
  if (is_whole) VARVE_RETURN_IF_ERROR(CarryReplacements(sides, plan.shifts, commit));
  const Shift shift = plan.shifts.Of(Counter::kSnapshot);
  const auto on_target = [&](SnapshotId id) {  // a squash has the committer of the last one
    return std::min(static_cast<SnapshotId>(shift(static_cast<int64_t>(id))),
                    plan.report.last_snapshot);
  };
  return CarryCommitters(*sides.branch.state(), sides.start, on_target, commit);
}

}  // namespace

std::string SelectionText(const MergeSelection& selection) {
  return StrCat(selection.only.empty() ? "" : "--only=", selection.only,
                selection.only.empty() ? "" : " ",
                selection.exclude.empty() ? "" : "--exclude=", selection.exclude,
                selection.exclude.empty() ? "" : " ", "left out ");
}

absl::Status CheckMergeable(const MergeSides& sides, std::string_view verb) {
  std::string obstacle = sides.ref->merge_obstacle;
  if (!obstacle.empty()) StrAppend(&obstacle, "; make its changes again on a new branch");
  if (sides.main.state()->draft_reach.has_value() ||
      sides.branch.state()->draft_reach.has_value()) {
    obstacle = "a client has committed rows without their snapshot";
  }
  if (obstacle.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      StrCat("cannot ", verb, " ", sides.ref->Label(), ": ", obstacle));
}

absl::Status PreviewMerge(const Catalog& target, const MergeRequest& request, const MergePlan& plan,
                          RowTransaction* rows) {
  const uint64_t empty = rows->Savepoint();
  const absl::Status status = StageMerge(target, request, plan, /*is_dry_run=*/true, rows);
  rows->RollbackTo(empty);
  return status;
}

absl::Status UploadMerge(const Catalog& target, const MergeRequest& request, const MergePlan& plan,
                         RowTransaction* rows) {
  const auto has_files = [](const auto& entry) { return !entry.second.uploads.empty(); };
  if (std::ranges::none_of(plan.merged_rows, has_files)) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(PreviewMerge(target, request, plan, rows));
  return UploadFilesOf(plan, request.rows);
}

absl::Status CommitMerge(const Catalog& target, const MergeRequest& request, MergePlan* plan,
                         RowTransaction* rows, const FinishMerge& finish) {
  assert(!plan->report.has_conflicts());
  VARVE_RETURN_IF_ERROR(UploadFilesOf(*plan, request.rows));
  VARVE_RETURN_IF_ERROR(StageMerge(target, request, *plan, /*is_dry_run=*/false, rows));
  VARVE_ASSIGN_OR_RETURN(std::vector<ScheduledPath> discarded, FindDiscardedFiles(*plan));
  const bool is_whole = !plan->changes.discards_files && !request.squash;
  plan->changes = {};  // makes room for the commit
  rows->AddCommitStep([&](Commit& commit) -> absl::Status {
    VARVE_RETURN_IF_ERROR(CarryHistory(*plan, is_whole, &commit));
    VARVE_RETURN_IF_ERROR(finish(&commit, std::move(discarded)));
    // If the write fails from here on, the commit may yet turn out to be there.
    for (const auto& [table, merged] : plan->merged_rows) request.rows->Keep(merged);
    return absl::OkStatus();
  });
  // The snapshots keep their committers. The audit entry names who merged them.
  const ActorScope no_committer("");
  return rows->Commit().status();
}

}  // namespace varve
