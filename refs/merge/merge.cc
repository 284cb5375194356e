#include "refs/merge/merge.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/actor.h"
#include "catalog/audit.h"
#include "catalog/commit_view.h"
#include "catalog/committers.h"
#include "catalog/ref_state.h"
#include "catalog/restore_guard.h"
#include "catalog/row_transaction.h"
#include "lake/access/permitted_rows.h"
#include "lake/commit_pipeline.h"
#include "lake/retract/merge_action.h"
#include "refs/branch_doubts.h"
#include "refs/lifecycle.h"
#include "refs/merge/conflicts.h"
#include "refs/merge/lost_files.h"
#include "refs/merge/replacements.h"
#include "refs/merge/row_counts.h"
#include "refs/merge/staging.h"
#include "refs/merge/stamped_files.h"
#include "refs/open_refs.h"

namespace varve {
namespace {

// In a server, clients wait for the commit turn, so a second attempt is rare.
constexpr int kMergeAttempts = 100;
constexpr std::string_view kHeadDetail = "head ";

struct MergePlan {
  MergeSides sides;
  BranchChanges changes;
  Shifts shifts;
  std::vector<size_t> stamped;
  MergeReport report;
};

absl::StatusOr<MergePlan> PlanMerge(const RowTransaction& main, std::string_view branch,
                                    bool can_rewrite) {
  VARVE_ASSIGN_OR_RETURN(MergeSides sides, MergeSides::Read(main.base(), branch));
  VARVE_ASSIGN_OR_RETURN(BranchChanges changes, ReadBranchChanges(sides));
  VARVE_ASSIGN_OR_RETURN(Shifts shifts, Shifts::Read(sides, changes));
  VARVE_ASSIGN_OR_RETURN(ObjectChanges objects, ReadObjectChanges(sides, changes));
  VARVE_RETURN_IF_ERROR(CountChangedRows(sides, changes, &objects));
  VARVE_RETURN_IF_ERROR(FindConflicts(sides, changes, shifts, main, &objects));
  VARVE_RETURN_IF_ERROR(FindLostFiles(sides, changes, &objects));
  std::vector<size_t> stamped = FindStampedFiles(sides, changes, can_rewrite, &objects);

  const SnapshotId head = sides.branch.last_snapshot();
  const SnapshotId last = sides.main.last_snapshot();
  MergeReport report{.head = head,
                     .first_snapshot = last + 1,
                     .last_snapshot = last + (head - sides.fork.last_snapshot())};
  VARVE_ASSIGN_OR_RETURN(report.objects, CompareOptions(sides, changes));
  for (auto& [id, object] : objects) {
    if (!object.branch.empty() || !object.conflict.empty()) {
      report.objects.push_back(std::move(object));
    }
  }
  for (const std::string& name : changes.foreign) {
    report.objects.push_back(
        {.name = name,
         .kind = "table",
         .branch = {Act::kAlter},
         .conflict = "only changes to the rows of DuckLake's tables are merged"});
  }
  std::ranges::stable_sort(report.objects, {}, &BranchChange::name);
  return MergePlan{.sides = std::move(sides),
                   .changes = std::move(changes),
                   .shifts = std::move(shifts),
                   .stamped = std::move(stamped),
                   .report = std::move(report)};
}

absl::Status CannotMerge(const MergeSides& sides, std::string_view why) {
  return absl::FailedPreconditionError(StrCat("cannot merge ", sides.ref->Label(), ": ", why));
}

absl::Status CheckConditions(const MergeSides& sides, const MergeRequest& request) {
  const SnapshotId head = sides.branch.last_snapshot();
  if (request.expected_head.value_or(head) != head) {
    return CannotMerge(sides, StrCat("its head is snapshot ", head, ", not the expected ",
                                     *request.expected_head));
  }
  if (request.fast_forward_only && sides.has_diverged()) {
    return CannotMerge(sides,
                       StrCat("this is no fast-forward; main has moved from snapshot ",
                              sides.fork.last_snapshot(), " to ", sides.main.last_snapshot()));
  }
  if (sides.main.state()->draft_reach.has_value() ||
      sides.branch.state()->draft_reach.has_value()) {
    return CannotMerge(sides, "a client has committed rows without their snapshot");
  }
  return absl::OkStatus();
}

// One line, because DuckDB shows no other field of an error.
absl::Status ConflictError(const MergePlan& plan) {
  std::string text;
  for (const BranchChange& object : plan.report.objects) {
    if (object.conflict.empty()) continue;
    StrAppend(&text, object.kind, " ", object.name, ": ", object.conflict, ". ");
  }
  return CannotMerge(plan.sides, StrCat(text,
                                        "Nothing was changed. To discard the branch and start "
                                        "again from main, run 'varve branch create ",
                                        plan.sides.ref->name, " --replace'"));
}

// Whether main or the branch is no longer as the plan has read it.
absl::StatusOr<bool> IsOutdated(const MergeSides& sides, const CatalogState& main) {
  if (!ListsRef(*main.refs, *sides.ref)) return true;
  VARVE_ASSIGN_OR_RETURN(const Csn head, HeadCsnOf(main, *sides.ref));
  if (head != sides.branch.csn()) return true;
  return HasChangedSince(main, sides.main.csn());
}

absl::Status RetireBranch(const MergePlan& plan, DeleteFileCopies* copies, Commit* commit) {
  const MergeSides& sides = plan.sides;
  VARVE_RETURN_IF_ERROR(ScheduleDiscardedFiles(commit, copies->originals()));
  VARVE_RETURN_IF_ERROR(CarryReplacements(sides, plan.shifts, commit));
  const Shift shift = plan.shifts.Of(Counter::kSnapshot);
  const auto on_main = [shift](SnapshotId id) {
    return static_cast<SnapshotId>(shift(static_cast<int64_t>(id)));
  };
  VARVE_RETURN_IF_ERROR(
      CarryCommitters(*sides.branch.state(), sides.fork.last_snapshot(), on_main, commit));
  VARVE_RETURN_IF_ERROR(RemoveRef(commit, *sides.ref));
  // If the write fails from here on, the commit may yet turn out to be there.
  copies->Keep();
  return absl::OkStatus();
}

AuditEntry AuditOfMerge(const MergePlan& plan) {
  AuditEntry entry{.time = absl::Now(),
                   .actor = ThisActor(),
                   .action = std::string(kMergeAction),
                   .object = plan.sides.ref->name,
                   .detail = StrCat(kHeadDetail, plan.report.head)};
  if (plan.report.first_snapshot <= plan.report.last_snapshot) {
    entry.first_snapshot = plan.report.first_snapshot;
    entry.last_snapshot = plan.report.last_snapshot;
  }
  return entry;
}

absl::Status StageMerge(const Catalog& main, const MergeRequest& request, const MergePlan& plan,
                        bool is_dry_run, RowTransaction* rows) {
  VARVE_RETURN_IF_ERROR(StageChanges(plan.sides, plan.changes, plan.shifts, rows));
  const ProtectedRows protected_rows(&main, rows);
  PermittedRows permitted(rows, &protected_rows);
  permitted.SetRights(request.rights);
  PendingCommit pending{
      .origin = CommitOrigin::kMerge,
      .guard = request.guard,
      .is_dry_run = is_dry_run,
      .permitted = &permitted,
      .stage_server_rows = [&] { return StageOwnGarbage(plan.changes, plan.shifts, rows); },
      .audit = [&] { return std::vector{AuditOfMerge(plan)}; }};
  VARVE_ASSIGN_OR_RETURN(const bool has_restored, HasRestored(*plan.sides.branch.state()));
  if (has_restored) pending.restores_from = plan.sides.main.csn();
  return RunCommitPipeline(main, pending, rows);
}

absl::Status CommitMerge(const Catalog& main, const MergeRequest& request, MergePlan* plan,
                         RowTransaction* rows) {
  const MergeSides& sides = plan->sides;
  if (request.dry_run) return StageMerge(main, request, *plan, /*is_dry_run=*/true, rows);
  DeleteFileCopies copies(request.delete_files);
  if (!plan->stamped.empty()) {  // no file is written for a merge that will be refused
    const uint64_t empty = rows->Savepoint();
    VARVE_RETURN_IF_ERROR(StageMerge(main, request, *plan, /*is_dry_run=*/true, rows));
    rows->RollbackTo(empty);
    const auto files = std::ranges::find(plan->changes.relations, kDeleteFile,
                                         [](const ChangedRelation& one) { return one.schema->id; });
    VARVE_RETURN_IF_ERROR(copies.Write(sides, plan->stamped, &*files));
  }
  rows->AddCommitCheck([&](const CommitView& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const bool is_outdated, IsOutdated(sides, *commit.before()));
    return is_outdated ? absl::AbortedError("the lake has changed") : absl::OkStatus();
  });
  VARVE_RETURN_IF_ERROR(StageMerge(main, request, *plan, /*is_dry_run=*/false, rows));
  plan->changes = {};  // makes room for the commit
  rows->AddCommitStep([&](Commit& commit) { return RetireBranch(*plan, &copies, &commit); });
  // The snapshots keep their committers. The audit entry names who merged them.
  const ActorScope no_committer("");
  return rows->Commit().status();
}

// nullopt: the lake has changed meanwhile.
absl::StatusOr<std::optional<MergeReport>> TryMerge(Catalog* main, const MergeRequest& request) {
  RowTransaction rows(
      main, request.dry_run ? RowTransaction::Base::kPublished : RowTransaction::Base::kWritten);
  VARVE_ASSIGN_OR_RETURN(MergePlan plan,
                         PlanMerge(rows, request.branch, request.delete_files != nullptr));
  VARVE_RETURN_IF_ERROR(CheckConditions(plan.sides, request));
  if (plan.report.has_conflicts()) {
    if (request.dry_run) return std::move(plan.report);
    return ConflictError(plan);
  }
  const absl::Status status = CommitMerge(*main, request, &plan, &rows);
  if (status.ok()) return std::move(plan.report);
  // A rival's commit fails this one in many ways, also before its checks run.
  VARVE_ASSIGN_OR_RETURN(const bool is_outdated, IsOutdated(plan.sides, *main->Written().state()));
  if (is_outdated && main->takes_commits()) return std::nullopt;
  return status;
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
  const SnapshotId head =
      ParseNumber<SnapshotId>(last.detail.substr(kHeadDetail.size())).value_or(0);
  if (request.expected_head.value_or(head) != head) {
    return absl::FailedPreconditionError(StrCat("branch '", request.branch,
                                                "' was merged with its head at snapshot ", head,
                                                ", not the expected ", *request.expected_head));
  }
  return MergeReport{.head = head,
                     .first_snapshot = last.first_snapshot.value_or(1),
                     .last_snapshot = last.last_snapshot.value_or(0),
                     .merged_earlier = last.time};
}

}  // namespace

bool MergeReport::has_conflicts() const {
  return std::ranges::any_of(objects,
                             [](const BranchChange& one) { return !one.conflict.empty(); });
}

absl::StatusOr<MergeReport> MergeBranch(Catalog* main, const MergeRequest& request) {
  for (int attempt = 0; attempt < kMergeAttempts; ++attempt) {
    const auto ref = FindRef(*main->Written().state(), request.branch);
    if (!ref.ok()) return FindEarlierMerge(main, request, ref.status());
    if (attempt == 0) VARVE_RETURN_IF_ERROR(CheckNoCommitIsAbandoned(*main, **ref));
    std::optional<MergeReport> report;
    const auto merge = [&]() -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(report, TryMerge(main, request));
      return absl::OkStatus();
    };
    VARVE_RETURN_IF_ERROR(request.dry_run ? merge() : WithoutCommitsOfRef(*main, **ref, merge));
    if (report.has_value()) return *std::move(report);
  }
  return absl::AbortedError(StrCat("branch '", request.branch,
                                   "' was not merged: main changed during ", kMergeAttempts,
                                   " attempts; run the merge again"));
}

absl::StatusOr<MergeReport> DiffBranch(Catalog* main, std::string_view branch,
                                       bool can_write_delete_files, GuardMode guard) {
  RowTransaction rows(main);
  VARVE_ASSIGN_OR_RETURN(MergePlan plan, PlanMerge(rows, branch, can_write_delete_files));
  if (plan.report.has_conflicts()) return std::move(plan.report);
  const MergeRequest request{.branch = std::string(branch), .dry_run = true, .guard = guard};
  absl::Status status = CheckConditions(plan.sides, request);
  if (status.ok()) status = CommitMerge(*main, request, &plan, &rows);
  if (!status.ok()) {
    plan.report.objects.push_back(
        {.name = request.branch, .kind = "branch", .conflict = std::string(MessageOf(status))});
  }
  return std::move(plan.report);
}

}  // namespace varve
