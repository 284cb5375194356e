// Publishing a branch: its diff, update, merge and unmerge.

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "admin/call.h"
#include "admin/granted_database.h"
#include "admin/phrases.h"
#include "admin/user_edits.h"
#include "base/status.h"
#include "base/strings.h"
#include "refs/branch_doubts.h"
#include "refs/merge/merge.h"
#include "refs/merge/unmerge.h"
#include "refs/merge/update.h"
#include "refs/ref_id.h"
#include "refs/ref_name.h"

namespace varve::admin {
namespace {

constexpr size_t kConflictColumn = 4;
constexpr size_t kUnmergeConflictColumn = 3;

constexpr Parameter kOnly = {"only", &kText, "NAME,…",
                             "take only these tables or schemas, and discard the other changes"};
constexpr Parameter kExclude = {"exclude", &kText, "NAME,…",
                                "discard the changes to these tables, schemas or options"};
constexpr Parameter kSquash = {"squash", &kBoolean, "",
                               "make one snapshot, without the rows that the branch has removed"};
constexpr Parameter kStrict = {"strict", &kBoolean, "",
                               "refuse a table whose rows both sides have changed; default: true"};

absl::StatusOr<MergeRequest> RequestOf(const Call& call, const Context& context, RowMerger* rows) {
  for (const Parameter& list : {kOnly, kExclude}) {
    if (call.Has(list.name) && call.Text(list.name).empty()) {
      return absl::InvalidArgumentError(StrCat("--", list.name, " needs at least one name"));
    }
  }
  return MergeRequest{
      .branch = call.Text(kName.name),
      .guard = context.guard,
      .selection = {.only = call.Text(kOnly.name), .exclude = call.Text(kExclude.name)},
      .squash = call.Boolean(kSquash.name),
      .rows = rows,
      .strict = !call.Has(kStrict.name) || call.Boolean(kStrict.name),
      .may_write =
          [&context](const std::string& branch) {
            const absl::StatusOr<Caller> caller = context.CallerOn(branch);
            return caller.ok() && caller->RoleIn(context.metadata_schema) >= Role::kWriter;
          },
      .branch_id = context.IdOf(call.Text(kName.name))};
}

std::vector<std::string> WarningsOf(const MergeReport& merge) {
  std::vector<std::string> warnings;
  warnings.reserve(merge.stranded.size());
  for (const std::string& branch : merge.stranded) {
    warnings.push_back(StrCat("after this merge, branch '", branch,
                              "' can be read, but neither merged nor updated: "
                              "its update has joined shared snapshots with its own"));
  }
  return warnings;
}

std::string DiscardedText(const MergeReport& merge) {
  return merge.discarded.empty() ? "" : StrCat(", without ", StrJoin(merge.discarded, ", "));
}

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
  const std::unique_ptr<RowMerger> rows = RowMergerFor(context, *main);
  VARVE_ASSIGN_OR_RETURN(const MergeRequest request, RequestOf(call, context, rows.get()));
  VARVE_ASSIGN_OR_RETURN(const MergeReport diff, DiffBranch(main, request));
  const auto changed = std::ranges::count_if(
      diff.objects, [](const BranchChange& object) { return object.kind != "branch"; });
  Report report{.warnings = WarningsOf(diff),
                .conclusion = {StrCat("branch '", name, "' is at snapshot ", diff.head, ": ",
                                      Counted(static_cast<uint64_t>(changed), "changed object"),
                                      ", ", ConflictCount(diff))}};
  for (const BranchChange& object : diff.objects) {
    std::vector<std::string>& row = report.rows.emplace_back(DiffRow(object, diff.head));
    row.push_back(diff.state);
    row.push_back(object.columns);
  }
  if (changed > 0 && !diff.has_conflicts()) {
    report.conclusion.emplace_back(
        "to merge only what you see here, pass its state as --expect-state");
  }
  return report;
}

std::string MergeConclusion(const MergeRequest& request, const MergeReport& merge) {
  const std::string branch = StrCat("branch '", request.branch, "'");
  if (merge.has_conflicts()) return StrCat(branch, " cannot be merged: ", ConflictCount(merge));
  const std::string how = merge.first_snapshot > merge.last_snapshot ? "without snapshots"
                          : merge.first_snapshot == merge.last_snapshot
                              ? StrCat("as snapshot ", merge.last_snapshot)
                              : StrCat("as ", merge.first_snapshot, " to ", merge.last_snapshot);
  if (merge.merged_earlier.has_value()) {
    return StrCat(branch, " was already merged ", how, ", at ",
                  FormatTimestamp(*merge.merged_earlier));
  }
  return StrCat(branch, request.dry_run ? " would be merged " : " was merged ", how,
                DiscardedText(merge));
}

// The caller on main. The privilege MERGE on the branch makes it a writer there, for this call.
absl::StatusOr<Caller> PublisherOf(const Call& call, const Context& context) {
  VARVE_ASSIGN_OR_RETURN(Caller on_main, context.CallerOn(kMainRef));
  VARVE_ASSIGN_OR_RETURN(const Caller on_branch, context.CallerOn(call.Text(kName.name)));
  if (on_branch.has_merge_privilege()) {
    on_main.lake_role = std::max<std::optional<Role>>(on_main.lake_role, Role::kWriter);
  }
  return on_main;
}

absl::StatusOr<Report> RunMerge(const Call& call, const Context& context, Catalog* main) {
  const std::unique_ptr<RowMerger> rows = RowMergerFor(context, *main);
  VARVE_ASSIGN_OR_RETURN(MergeRequest request, RequestOf(call, context, rows.get()));
  request.expected_head = call.Number("expect");
  request.fast_forward_only = call.Boolean("ff_only");
  request.dry_run = call.is_dry_run();
  VARVE_ASSIGN_OR_RETURN(const Caller publisher, PublisherOf(call, context));
  request.rights = publisher.RightsIn(context.metadata_schema);
  if (call.Has("expect_state")) request.expected_state = call.Text("expect_state");
  VARVE_RETURN_IF_ERROR(CheckNeedsNoRetraction(main, "merge"));
  VARVE_ASSIGN_OR_RETURN(MergeReport merge, MergeBranch(main, request));
  Report report{.warnings = WarningsOf(merge), .conclusion = {MergeConclusion(request, merge)}};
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

// Grants name an object by its UUID, so those on a replaced one would apply to nothing.
absl::Status MoveGrantsOfReplaced(const Context& context, const UpdateReport& update) {
  if (update.replaced.empty() || context.users == nullptr) return absl::OkStatus();
  const std::string database =
      StrCat(DatabaseName::Split(context.database).lake, "@", update.branch->name);
  VARVE_ASSIGN_OR_RETURN(const Users users, LoadUsers(*context.users));
  std::vector<UserEdit> edits;
  for (const auto& [name, user] : users) {
    for (const PrivilegeGrant& grant : user.privileges) {
      const PrivilegeTarget& target = grant.target;
      if (!target.object.has_value() || target.metadata_schema != context.metadata_schema ||
          !IsGrantOnRefs(target.database) || !GrantCovers(target.database, database)) {
        continue;
      }
      for (const auto& [own, of_main] : update.replaced) {
        if (own.uuid == target.object->uuid)
          edits.push_back(MovePrivilegesEdit(name, grant, of_main));
      }
    }
  }
  return edits.empty() ? absl::OkStatus() : CommitUserEdits(context.users.get(), edits);
}

absl::StatusOr<Report> RunBranchUpdate(const Call& call, const Context& context, Catalog* main) {
  const std::unique_ptr<RowMerger> rows = RowMergerFor(context, *main);
  VARVE_ASSIGN_OR_RETURN(const MergeRequest request, RequestOf(call, context, rows.get()));
  VARVE_ASSIGN_OR_RETURN(const UpdateReport update, UpdateBranch(main, request));
  const Ref& branch = *update.branch;
  const SnapshotId head = update.is_changed ? update.merge.last_snapshot : update.merge.head;
  std::vector<std::string> warnings;
  if (const absl::Status moved = MoveGrantsOfReplaced(context, update); !moved.ok()) {
    warnings.push_back(StrCat("repeat the grants on the schemas and views that main has made too: ",
                              MessageOf(moved)));
  }
  return Report{
      .warnings = std::move(warnings),
      .rows = {{branch.name, StrCat(branch.shared), StrCat(head), StrCat(IdOfRef(branch))}},
      .conclusion = {update.is_changed
                         ? StrCat(branch.Label(), " now follows snapshot ", branch.shared,
                                  " of main", DiscardedText(update.merge), ", and is at snapshot ",
                                  head, "; attach it again")
                         : StrCat(branch.Label(), " is up to date")}};
}

absl::StatusOr<Report> RunUnmerge(const Call& call, const Context& context, Catalog* main) {
  VARVE_ASSIGN_OR_RETURN(const Caller publisher, PublisherOf(call, context));
  VARVE_RETURN_IF_ERROR(Authorize(publisher, Role::kWriter));
  const std::unique_ptr<RowMerger> rows = RowMergerFor(context, *main);
  const UnmergeRequest request{.branch = call.Text(kName.name),
                               .dry_run = call.is_dry_run(),
                               .rows_only = call.Boolean("rows_only"),
                               .rows = rows.get()};
  VARVE_RETURN_IF_ERROR(CheckNeedsNoRetraction(main, "undo the merge"));
  VARVE_ASSIGN_OR_RETURN(const UnmergeReport undo, UndoMerge(main, request));
  const std::string_view outcome = undo.objects.empty()   ? "has left nothing to undo"
                                   : undo.has_conflicts() ? "cannot be undone"
                                   : request.dry_run      ? "would be undone"
                                                          : "was undone";
  Report report{
      .conclusion = {StrCat("the merge of branch '", request.branch, "', snapshots ",
                            undo.first_snapshot, " to ", undo.last_snapshot, ", ", outcome)}};
  report.warnings = undo.warnings;
  if (undo.objects.empty()) {
    report.warnings.emplace_back(
        "nothing was changed: that merge had no changes, or they are already undone; for an "
        "earlier merge of this name, use 'varve restore'");
  }
  for (const UnmergeReport::Object& object : undo.objects) {
    report.rows.push_back(
        {object.name, std::string(object.kind), std::string(object.action), object.conflict});
  }
  return report;
}

template <size_t kColumn>
Verdict ConflictVerdict(const Report& report) {
  const auto is_clean = [](const auto& row) { return row[kColumn].empty(); };
  return std::ranges::all_of(report.rows, is_clean) ? Verdict::kOk : Verdict::kFindings;
}

}  // namespace

std::vector<Operation> MergeOperations() {
  std::vector<Column> merge_columns = DiffColumns();
  merge_columns.push_back({"first_snapshot", TypeKind::kInt64});
  merge_columns.push_back({"last_snapshot", TypeKind::kInt64});
  std::vector<Column> diff_columns = DiffColumns();
  diff_columns.push_back({"state"});
  diff_columns.push_back({"columns"});
  return {{.name = "branch_diff",
           .parameters = {kName, kStrict},
           .role = Role::kReader,
           .access = Access::kRead,
           .columns = std::move(diff_columns),
           .run = RunBranchDiff,
           .on_ref = OnRef::kRunsOnMain},
          {.name = "branch_update",
           .parameters = {kName, kOnly, kExclude, kSquash, kStrict},
           .role = Role::kWriter,
           .is_cancellable = true,
           .columns = {{"name"},
                       {"snapshot", TypeKind::kInt64},
                       {"head", TypeKind::kInt64},
                       {"id", TypeKind::kInt64}},
           .run = RunBranchUpdate,
           .layout = Layout::kLines,
           .on_ref = OnRef::kRunsOnMain,
           .alias = "update_branch"},
          {.name = "merge",
           .parameters = {kName,
                          {"expect", &kSnapshotId, "S",
                           "merge only if the branch's head is snapshot S"},
                          {"ff_only", &kBoolean, "",
                           "merge only if main has not changed since the branch began"},
                          kDryRun,
                          {"expect_state", &kText, "STATE",
                           "merge only if 'varve branch diff' still shows this state"},
                          kOnly,
                          kExclude,
                          kSquash,
                          kStrict},
           .role = Role::kWriter,
           .access = Access::kWriteUnlessDryRun,
           .columns = std::move(merge_columns),
           .run = RunMerge,
           .verdict = ConflictVerdict<kConflictColumn>,
           .help = {.arguments = "BRANCH",
                    .summary = "publish a branch on main, and drop it",
                    .details = R"(
Adds the branch's snapshots behind main's in one commit, so readers see all tables
change at once. A table that both sides have changed is a conflict; with
--strict=false, changes to different rows of it combine. If there are conflicts,
the merge names them all and changes nothing.
Exit code 1 of a dry run: there are conflicts.)"},
           .on_ref = OnRef::kRunsOnMain,
           .publishes = true},
          {.name = "unmerge",
           .parameters = {kName,
                          kDryRun,
                          {"rows_only", &kBoolean, "", "undo data changes and keep DDL"}},
           .role = Role::kWriter,
           .access = Access::kWrite,  // a dry run stages a transaction too
           .columns = {{"object"}, {"kind"}, {"action"}, {"conflict"}},
           .run = RunUnmerge,
           .verdict = ConflictVerdict<kUnmergeConflictColumn>,
           .help = {.arguments = "BRANCH",
                    .summary = "undo the last merge of a branch, and keep later commits",
                    .details = R"(
Removes the rows and objects that the merge added, and brings back those that it
removed, in one snapshot. If a later commit has changed one of them, it names the
conflicts and changes nothing. Options stay.
Exit code 1 of a dry run: there are conflicts.)"},
           .on_ref = OnRef::kRunsOnMain,
           .publishes = true}};
}

}  // namespace varve::admin
