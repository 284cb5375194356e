#include "refs/merge/merge_plan.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/snapshot_counters.h"
#include "catalog/upkeep/path_aliases.h"
#include "catalog/upkeep/ref_files.h"
#include "refs/merge/conflicts.h"
#include "refs/merge/ended_files.h"
#include "refs/merge/left_out.h"
#include "refs/merge/lost_files.h"
#include "refs/merge/object_definition.h"
#include "refs/merge/row_counts.h"
#include "refs/merge/squash.h"
#include "refs/merge/stamped_files.h"
#include "refs/merge/table_conflicts.h"
#include "refs/merge/taken_back.h"

namespace varve {
namespace {

class MergePlanner {
 public:
  MergePlanner(MergeSides sides, const MergeRequest* request, RowMerger* merger)
      : plan_{.sides = std::move(sides)}, request_(*request), merger_(merger) {}

  absl::StatusOr<MergePlan> Run(const RowTransaction& target) && {
    VARVE_ASSIGN_OR_RETURN(changes_, ReadBranchChanges(sides_));
    VARVE_ASSIGN_OR_RETURN(objects_, ReadObjectChanges(sides_, changes_));
    VARVE_RETURN_IF_ERROR(CountChangedRows(sides_, changes_, &objects_));
    VARVE_ASSIGN_OR_RETURN(plan_.report.discarded,
                           ApplySelection(sides_, request_.selection, &changes_, &objects_));
    VARVE_RETURN_IF_ERROR(RemoveAgreedOptions(sides_, &changes_));
    VARVE_ASSIGN_OR_RETURN(transient_, FindTransientObjects(sides_, objects_));
    if (request_.squash) {
      VARVE_RETURN_IF_ERROR(Forget(transient_));
    } else if (!sides_.has_diverged() && HasStampedFiles(sides_, changes_, objects_)) {
      plan_.sides.onto = sides_.ref->start;  // a fast-forward never has to write a file
    }
    VARVE_ASSIGN_OR_RETURN(plan_.shifts, Shifts::Read(sides_, changes_));
    VARVE_RETURN_IF_ERROR(RemoveTakenBackDefinitions(sides_, &changes_, &objects_));
    VARVE_RETURN_IF_ERROR(RemoveIncidentalEnds(sides_, objects_, &changes_));
    VARVE_RETURN_IF_ERROR(FindConflicts(sides_, plan_.shifts, target, &changes_, &objects_));
    if (request_.squash) {
      VARVE_RETURN_IF_ERROR(FindStepsInTables());
    } else {
      MarkTablesWithStampedFiles(sides_, changes_, &objects_);
    }
    VARVE_RETURN_IF_ERROR(ResolveObjects());
    VARVE_RETURN_IF_ERROR(FindLostFiles(sides_, changes_, &objects_));
    if (request_.squash) VARVE_RETURN_IF_ERROR(Squash(sides_, &changes_));
    VARVE_RETURN_IF_ERROR(Report());
    return std::move(plan_);
  }

 private:
  absl::Status Forget(const std::set<int64_t>& objects) {
    for (const int64_t id : objects) objects_.erase(id);
    return LeaveOut(objects, &changes_);
  }

  absl::Status FindStepsInTables() {
    const std::set<int64_t> with_steps = FindTablesWithSteps(changes_);
    for (auto& [id, object] : objects_) {
      if (object.kind != "table") continue;
      VARVE_ASSIGN_OR_RETURN(const auto keepable,
                             FindKeepableInlined(sides_, id, object, /*is_squashed=*/true));
      if (with_steps.contains(id) || HasUnkeepableInlined(changes_, id, keepable)) {
        object.MergeByRows("its files or inlined rows have steps that the squash removes");
      }
    }
    return absl::OkStatus();
  }

  absl::StatusOr<RowMergeRequest> RequestFor(int64_t table, const BranchChange& object) const {
    const SnapshotId fork = sides_.fork.last_snapshot();
    VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters,
                           ReadCounters(sides_.fork.state(), fork));
    VARVE_ASSIGN_OR_RETURN(const int64_t next_row_id, ReadNextRowId(sides_.fork, table));
    RowMergeRequest request{.side = sides_.branch,
                            .table = table,
                            .base = fork,
                            .first_new_file = counters.next_file_id,
                            .step = sides_.ref->start + 1,
                            .snapshot_shift = sides_.snapshot_shift(),
                            .row_ids = {.first = std::max<int64_t>(next_row_id, 0),
                                        .by = plan_.shifts.OfRowIds(table).by}};
    VARVE_ASSIGN_OR_RETURN(request.may_keep_files, MayKeepFiles(sides_, table, object));
    if (object.sheds_definition) request.first_foreign_id = counters.next_catalog_id;
    if (table < counters.next_catalog_id) request.target = sides_.main;
    const auto drop = changes_.dropped_tables.find(table);
    if (drop != changes_.dropped_tables.end()) request.until = drop->second;
    if (request_.squash) {
      request.net_at = request.until == kNoEnd ? sides_.branch.last_snapshot() : fork;
    }
    if (object.sheds_steps && !request_.squash) {
      request.net_at = request.step = sides_.branch.last_snapshot();
      return request;
    }
    VARVE_ASSIGN_OR_RETURN(request.keepable_inlined,
                           FindKeepableInlined(sides_, table, object, request_.squash));
    return request;
  }

  // Returns whether the branch has taken all its changes to the table back. `is_same`: it has the
  // definition that it had at the fork.
  absl::StatusOr<bool> ResolveTable(int64_t table, bool is_same, BranchChange* object) {
    const bool has_conflict = !object->conflict.empty();
    if (is_same && !ChangesContentsOf(changes_, table)) return true;
    // A restore, and an update that is taken back, both add and end rows.
    const bool may_be_unchanged = is_same && object->rows_added == object->rows_deleted;
    if (has_conflict && !may_be_unchanged) return false;
    plan_.needs_row_merger = true;
    if (merger_ == nullptr) {
      object->Refuse(object->by_rows);
      return false;
    }
    VARVE_ASSIGN_OR_RETURN(RowMergeRequest request, RequestFor(table, *object));
    request.only_counts = has_conflict;
    request.skips_if_unchanged = is_same;
    absl::StatusOr<RowMergeResult> merged = merger_->Merge(request);
    if (absl::IsFailedPrecondition(merged.status())) {
      object->Refuse(StrCat(object->by_rows,
                            ", and it cannot be merged by rows: ", MessageOf(merged.status())));
      return false;
    }
    VARVE_RETURN_IF_ERROR(merged.status());
    if (is_same && merged->is_unchanged()) return true;
    object->rows_added = merged->rows_added;
    object->rows_deleted = merged->rows_deleted;
    object->Refuse(merged->conflict);
    if (!object->conflict.empty()) return false;
    object->files_added = std::ssize(merged->kept_files) + std::ssize(merged->new_files);
    if (object->sheds_steps && !object->sheds_definition) {  // clients need one for the new columns
      VARVE_ASSIGN_OR_RETURN(request.keepable_inlined,
                             FindKeepableInlined(sides_, table, *object, request_.squash));
    }
    VARVE_RETURN_IF_ERROR(KeepOnlyMergedRows(request, *merged, &changes_));
    plan_.merged_rows[table] = *std::move(merged);
    return false;
  }

  // Handles the objects that cannot be merged as they are stored.
  absl::Status ResolveObjects() {
    std::set<int64_t> taken_back;
    for (auto& [id, object] : objects_) {
      const bool is_open = !object.conflict.empty() || !object.by_rows.empty();
      if (!is_open && !object.branch.contains(Act::kAlter)) continue;
      VARVE_ASSIGN_OR_RETURN(const ObjectDefinition then, ReadDefinition(sides_.fork, id));
      VARVE_ASSIGN_OR_RETURN(const ObjectDefinition now, ReadDefinition(sides_.branch, id));
      object.columns = DescribeColumnChanges(then, now);
      if (!is_open) continue;
      if (transient_.contains(id)) {  // with the others, which may lie in it
        taken_back.insert(transient_.begin(), transient_.end());
        continue;
      }
      bool is_taken_back = then == now;
      if (object.kind == "table") {
        VARVE_ASSIGN_OR_RETURN(is_taken_back, ResolveTable(id, then == now, &object));
      }
      if (is_taken_back) taken_back.insert(id);
    }
    return Forget(taken_back);
  }

  absl::Status Report() {
    MergeReport& report = plan_.report;
    report.head = sides_.branch.last_snapshot();
    const SnapshotId own = report.head - sides_.ref->start;
    report.first_snapshot = sides_.main.last_snapshot() + 1;
    report.last_snapshot = sides_.onto + (request_.squash ? std::min<SnapshotId>(own, 1) : own);
    // No two commits of any branches of a lake have the same.
    report.state = StrCat(sides_.ref->fork, ".", sides_.branch.csn());
    VARVE_ASSIGN_OR_RETURN(report.objects, CompareOptions(sides_, changes_));
    for (auto& [id, object] : objects_) {
      if (!object.branch.empty() || !object.conflict.empty()) {
        report.objects.push_back(std::move(object));
      }
    }
    for (const std::string& name : changes_.foreign) {
      report.objects.push_back(
          {.name = name,
           .kind = "table",
           .branch = {Act::kAlter},
           .conflict = "only changes to the rows of DuckLake's tables are merged"});
    }
    std::ranges::stable_sort(report.objects, {}, &BranchChange::name);
    return absl::OkStatus();
  }

  MergePlan plan_;
  const MergeSides& sides_ = plan_.sides;
  BranchChanges& changes_ = plan_.changes;
  const MergeRequest& request_;
  RowMerger* const merger_;
  ObjectChanges objects_;
  std::set<int64_t> transient_;
};

}  // namespace

absl::StatusOr<MergePlan> PlanMerge(MergeSides sides, const RowTransaction& target,
                                    const MergeRequest& request, RowMerger* merger) {
  return MergePlanner(std::move(sides), &request, merger).Run(target);
}

// One line, because DuckDB shows no other field of an error.
absl::Status ConflictError(const MergePlan& plan, std::string_view verb) {
  std::string text;
  for (const BranchChange& object : plan.report.objects) {
    if (object.conflict.empty()) continue;
    StrAppend(&text, object.kind, " ", object.name, ": ", object.conflict, ". ");
  }
  return absl::FailedPreconditionError(
      StrCat("cannot ", verb, " ", plan.sides.ref->Label(), ": ", text,
             "Nothing was changed. To discard the branch's changes to an object, and keep the "
             "others, run 'varve branch update ",
             plan.sides.ref->name, " --exclude=NAME'"));
}

absl::StatusOr<std::vector<ScheduledPath>> FindDiscardedFiles(const MergePlan& plan) {
  std::vector<ScheduledPath> paths;
  if (!plan.changes.discards_files) return paths;
  std::set<std::string_view> named;
  for (const RelationId id : {kDataFile, kDeleteFile, kFilesScheduledForDeletion}) {
    const ChangedRelation& files = plan.changes.Of(id);
    for (const ChangedVersion& file : files.versions) named.insert(files.FileName(file.row()));
  }
  const std::shared_ptr<const CatalogState>& lake = plan.sides.lake;
  VARVE_ASSIGN_OR_RETURN(const std::vector<RefFile> own, OwnFilesOf(*lake, *plan.sides.ref));
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(lake));
  for (const RefFile& file : own) {
    ScheduledPath path = directories.ToScheduled(file.path);
    if (path.is_relative && named.insert(FileNameOf(file.path)).second) {
      paths.push_back(std::move(path));
    }
  }
  return paths;
}

}  // namespace varve
