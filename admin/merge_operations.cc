// Publishing a branch: merge and branch diff.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "admin/call.h"
#include "admin/phrases.h"
#include "base/status.h"
#include "base/strings.h"
#include "refs/merge/merge.h"
#include "refs/ref_name.h"

namespace varve::admin {
namespace {

constexpr size_t kConflictColumn = 4;

std::vector<Column> DiffColumns() {
  return {{"object"},
          {"kind"},
          {"branch"},
          {"main"},
          {"conflict"},
          {"rows_added", TypeKind::kInt64},
          {"rows_deleted", TypeKind::kInt64},
          {"files_added", TypeKind::kInt64},
          {"head", TypeKind::kInt64}};
}

std::vector<std::string> DiffRow(const BranchChange& object, SnapshotId head) {
  return {object.name,
          std::string(object.kind),
          ActsText(object.branch),
          ActsText(object.main),
          object.conflict,
          StrCat(object.rows_added),
          StrCat(object.rows_deleted),
          StrCat(object.files_added),
          StrCat(head)};
}

std::string ConflictCount(const MergeReport& report) {
  const auto conflicts = std::ranges::count_if(
      report.objects, [](const BranchChange& object) { return !object.conflict.empty(); });
  return Counted(static_cast<uint64_t>(conflicts), "conflict");
}

absl::StatusOr<Report> RunBranchDiff(const Call& call, const Context& context, Catalog* main) {
  const std::string name = call.Text(kName.name);
  VARVE_ASSIGN_OR_RETURN(const MergeReport diff,
                         DiffBranch(main, name, context.delete_files != nullptr, context.guard));
  const auto changed = std::ranges::count_if(
      diff.objects, [](const BranchChange& object) { return object.kind != "branch"; });
  Report report{.conclusion = {StrCat("branch '", name, "' is at snapshot ", diff.head, ": ",
                                      Counted(static_cast<uint64_t>(changed), "changed object"),
                                      ", ", ConflictCount(diff))}};
  for (const BranchChange& object : diff.objects) report.rows.push_back(DiffRow(object, diff.head));
  return report;
}

std::string MergeConclusion(const MergeRequest& request, const MergeReport& merge) {
  const std::string branch = StrCat("branch '", request.branch, "'");
  if (merge.has_conflicts()) return StrCat(branch, " cannot be merged: ", ConflictCount(merge));
  const std::string how = merge.first_snapshot > merge.last_snapshot
                              ? "without snapshots"
                              : StrCat("as ", merge.first_snapshot, " to ", merge.last_snapshot);
  if (merge.merged_earlier.has_value()) {
    return StrCat(branch, " was already merged ", how, ", at ",
                  FormatTimestamp(*merge.merged_earlier));
  }
  return StrCat(branch, request.dry_run ? " would be merged " : " was merged ", how);
}

absl::StatusOr<Report> RunMerge(const Call& call, const Context& context, Catalog* main) {
  VARVE_ASSIGN_OR_RETURN(const Caller on_main, context.CallerOn(kMainRef));
  const MergeRequest request{.branch = call.Text(kName.name),
                             .expected_head = call.Number("expect"),
                             .fast_forward_only = call.Boolean("ff_only"),
                             .dry_run = call.is_dry_run(),
                             .rights = on_main.RightsIn(context.metadata_schema),
                             .guard = context.guard,
                             .delete_files = context.delete_files};
  VARVE_ASSIGN_OR_RETURN(MergeReport merge, MergeBranch(main, request));
  Report report{.conclusion = {MergeConclusion(request, merge)}};
  const bool has_snapshots = merge.first_snapshot <= merge.last_snapshot && !merge.has_conflicts();
  // SQL has only the rows to tell the snapshots by.
  if (merge.objects.empty() && has_snapshots) merge.objects.emplace_back();
  for (const BranchChange& object : merge.objects) {
    std::vector<std::string>& row = report.rows.emplace_back(DiffRow(object, merge.head));
    row.push_back(has_snapshots ? StrCat(merge.first_snapshot) : "");
    row.push_back(has_snapshots ? StrCat(merge.last_snapshot) : "");
  }
  return report;
}

Verdict MergeVerdict(const Report& report) {
  const auto is_clean = [](const auto& row) { return row[kConflictColumn].empty(); };
  return std::ranges::all_of(report.rows, is_clean) ? Verdict::kOk : Verdict::kFindings;
}

}  // namespace

std::vector<Operation> MergeOperations() {
  std::vector<Column> merge_columns = DiffColumns();
  merge_columns.push_back({"first_snapshot", TypeKind::kInt64});
  merge_columns.push_back({"last_snapshot", TypeKind::kInt64});
  return {{.name = "branch_diff",
           .parameters = {kName},
           .role = Role::kReader,
           .access = Access::kRead,
           .columns = DiffColumns(),
           .run = RunBranchDiff,
           .on_ref = OnRef::kRunsOnMain},
          {.name = "merge",
           .parameters = {kName,
                          {"expect", &kSnapshotId, "S",
                           "merge only if the branch's head is snapshot S"},
                          {"ff_only", &kBoolean, "",
                           "merge only if main has no snapshot since the branch began"},
                          kDryRun},
           .role = Role::kWriter,
           .access = Access::kWriteUnlessDryRun,
           .takes_commit_turn = true,
           .columns = std::move(merge_columns),
           .run = RunMerge,
           .verdict = MergeVerdict,
           .help = {.arguments = "BRANCH",
                    .summary = "publish a branch on main, and drop it",
                    .details = R"(
Adds the branch's snapshots behind main's in one commit, so readers see all tables
change at once. Appends to the same table combine. Any other change to an object
that main has changed too is a conflict: the merge names them all and changes nothing.
Exit code 1 of a dry run: there are conflicts.)"},
           .on_ref = OnRef::kRunsOnMain}};
}

}  // namespace varve::admin
