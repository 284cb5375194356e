#include "refs/merge/update.h"

#include <algorithm>
#include <cassert>
#include <utility>
#include <vector>

#include "base/failpoint.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_queue.h"
#include "catalog/ref_state.h"
#include "lake/access/object_rights.h"
#include "refs/branch_doubts.h"
#include "refs/lifecycle.h"
#include "refs/merge/merge_commit.h"
#include "refs/merge/merge_plan.h"
#include "refs/merge/object_changes.h"
#include "refs/merge/object_definition.h"
#include "refs/merge/side_tiers.h"
#include "refs/open_refs.h"
#include "relations/ownership.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// Setting one makes no snapshot.
absl::StatusOr<std::vector<Row>> OptionsOf(const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(
      RowReader rows, RowReader::Open(view, view.relations().FindById(kMetadata), ScanOptions()));
  std::vector<Row> options;
  while (rows.valid()) {
    options.push_back(rows.Copy());
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return options;
}

absl::StatusOr<std::vector<std::pair<LakeObject, LakeObject>>> FindReplacedObjects(
    const MergeSides& sides, const ReadView& updated) {
  std::vector<LakeObject> own;
  for (const RelationId relation : {kSchema, kView}) {
    const ObjectColumns& of = ObjectColumnsOf(relation);
    VARVE_RETURN_IF_ERROR(
        ForEachRow(sides.branch, relation, {of.id, of.uuid}, {}, [&](const RowReader& row) {
          if (row.Int(0) >= sides.first_own_id)
            own.push_back({.id = row.Int(0), .uuid = UuidKey(row.value(1))});
        }));
  }
  std::vector<std::pair<LakeObject, LakeObject>> replaced;
  if (own.empty()) return replaced;
  VARVE_ASSIGN_OR_RETURN(const auto names, NameIndex::Load(updated));
  for (const LakeObject& object : own) {
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition before, ReadDefinition(sides.branch, object.id));
    const std::optional<NamedObject> holder = names->FindByPath(before.space, before.path);
    if (!holder.has_value()) continue;
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition after, ReadDefinition(updated, holder->id));
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> naming, LastNaming(updated, holder->id));
    if (naming->uuid != object.uuid && (before.relation == kSchema || after == before)) {
      replaced.emplace_back(object, LakeObject{.id = holder->id, .uuid = naming->uuid});
    }
  }
  return replaced;
}

absl::StatusOr<UpdateReport> MergeIntoSuccessor(Catalog* main, const MergeRequest& request,
                                                const Ref& successor) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> target, OpenRef(main, successor.name));
  RowTransaction rows(target.get());
  VARVE_ASSIGN_OR_RETURN(MergeSides sides, ReadSidesWithTiers(*main, main->Written(),
                                                              request.branch, request.branch_id));
  sides.main = rows.base();
  sides.onto = rows.base().last_snapshot();
  sides.keeps_steps =
      !request.squash && std::ranges::any_of(*sides.lake->refs, [&](const auto& listed) {
        const Ref& ref = *listed.second;
        return ref.family == sides.ref->family && ref.fork != sides.ref->fork &&
               ref.fork != successor.fork;
      });
  VARVE_RETURN_IF_ERROR(CheckMergeable(sides, "update"));
  const auto prepare = [&]() -> absl::StatusOr<MergePlan> {
    VARVE_ASSIGN_OR_RETURN(MergePlan plan, PlanMerge(sides, rows, request));
    if (plan.report.has_conflicts()) return ConflictError(plan, "update");
    VARVE_RETURN_IF_ERROR(UploadMerge(*target, request, plan, &rows));
    return plan;
  };
  absl::StatusOr<MergePlan> prepared = prepare();
  if (absl::IsAborted(prepared.status())) prepared = prepare();  // now without new files
  VARVE_ASSIGN_OR_RETURN(MergePlan plan, std::move(prepared));
  std::vector<ScheduledPath> discarded;
  VARVE_RETURN_IF_ERROR(CommitMerge(*target, request, &plan, &rows,
                                    [&](Commit* /*commit*/, std::vector<ScheduledPath> paths) {
                                      discarded = std::move(paths);
                                      return absl::OkStatus();
                                    }));
  VARVE_FAILPOINT("update/merged");
  UpdateReport report{.merge = std::move(plan.report), .is_changed = true};
  VARVE_ASSIGN_OR_RETURN(report.replaced, FindReplacedObjects(plan.sides, target->Current()));
  const auto replace = [&](Commit& commit) -> absl::Status {
    const Ref& branch = *plan.sides.ref;
    if (ListsRef(commit.refs(), branch)) {
      VARVE_ASSIGN_OR_RETURN(const Csn head, HeadCsnOf(commit.base(), branch));
      if (head != plan.sides.branch.csn()) {
        return absl::AbortedError(
            StrCat(branch.Label(), " was written during its update; run the update again"));
      }
    }
    VARVE_ASSIGN_OR_RETURN(report.branch,
                           ReplaceBySuccessor(&commit, branch, successor, plan.part));
    return ScheduleDiscardedFiles(&commit, discarded);
  };
  VARVE_RETURN_IF_ERROR(WithoutCommitsOfRef(*main, *plan.sides.ref, [&] {
    return main->Commit({.prepare = replace, .leads_group = true});
  }));
  return report;
}

}  // namespace

absl::StatusOr<UpdateReport> UpdateBranch(Catalog* main, const MergeRequest& request) {
  assert(!request.dry_run && !request.fast_forward_only && !request.expected_head.has_value());
  VARVE_ASSIGN_OR_RETURN(const MergeSides sides,
                         MergeSides::Read(main->Written(), request.branch, request.branch_id));
  VARVE_RETURN_IF_ERROR(CheckMergeable(sides, "update"));
  VARVE_ASSIGN_OR_RETURN(const std::vector<Row> options_then, OptionsOf(sides.fork));
  VARVE_ASSIGN_OR_RETURN(const std::vector<Row> options_now, OptionsOf(sides.main));
  if (!sides.has_diverged() && options_then == options_now && !request.squash &&
      request.selection.empty()) {
    return UpdateReport{.merge = {.head = sides.branch.last_snapshot()}, .branch = sides.ref};
  }
  VARVE_RETURN_IF_ERROR(CheckNoCommitIsAbandoned(*main, *sides.ref));
  VARVE_ASSIGN_OR_RETURN(const auto successor, CreateSuccessor(main, *sides.ref));
  absl::StatusOr<UpdateReport> report = MergeIntoSuccessor(main, request, *successor);
  if (report.ok()) return report;
  const absl::Status dropped = DropRef(main, *successor, "the update has failed").status();
  if (!dropped.ok() && !absl::IsNotFound(dropped)) {
    LogWarning(StrCat(successor->Label(), " stays until it expires: ", MessageOf(dropped)));
  }
  return report;
}

}  // namespace varve
