#include "refs/merge/merge_plan.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <set>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/ref_ordinals.h"
#include "catalog/restore_guard.h"
#include "catalog/snapshot_counters.h"
#include "catalog/upkeep/path_aliases.h"
#include "catalog/upkeep/ref_files.h"
#include "lake/access/object_rights.h"
#include "lake/access/row_delta.h"
#include "lake/stored_rows.h"
#include "refs/ancestry.h"
#include "refs/merge/changed_past.h"
#include "refs/merge/conflicts.h"
#include "refs/merge/ended_files.h"
#include "refs/merge/equal_changes.h"
#include "refs/merge/last_merge.h"
#include "refs/merge/left_out.h"
#include "refs/merge/lost_files.h"
#include "refs/merge/merge_states.h"
#include "refs/merge/object_changes.h"
#include "refs/merge/object_definition.h"
#include "refs/merge/published.h"
#include "refs/merge/row_counts.h"
#include "refs/merge/squash.h"
#include "refs/merge/stamped_files.h"
#include "refs/merge/table_conflicts.h"
#include "refs/merge/taken_back.h"
#include "refs/merge/type_changes.h"
#include "refs/ref_id.h"

namespace varve {
namespace {

constexpr const char* kChangedPast =
    "DuckDB's flush or compaction on the branch has changed its values";

class MergePlanner {
 public:
  MergePlanner(MergeSides sides, const MergeRequest* request)
      : plan_{.sides = std::move(sides)}, request_(*request) {}

  absl::StatusOr<MergePlan> Run(const RowTransaction& target) && {
    VARVE_ASSIGN_OR_RETURN(changes_, ReadBranchChanges(sides_));
    VARVE_ASSIGN_OR_RETURN(plan_.part.own_rows, ReadOwnRows(sides_.fork, sides_.branch));
    VARVE_RETURN_IF_ERROR(RemovePublishedChanges(&plan_.sides, &changes_, request_.rows));
    if (sides_.keeps_steps) {
      VARVE_ASSIGN_OR_RETURN(steps_, FindSnapshotsOfObjects(sides_, changes_));
    }
    VARVE_ASSIGN_OR_RETURN(objects_, ReadObjectChanges(sides_, changes_));
    VARVE_RETURN_IF_ERROR(CountChangedRows(sides_, changes_, &objects_));
    VARVE_RETURN_IF_ERROR(Select());
    VARVE_RETURN_IF_ERROR(RemoveEqualChanges(&plan_.sides, &changes_, &objects_));
    VARVE_RETURN_IF_ERROR(RemoveAgreedOptions(sides_, &changes_));
    VARVE_ASSIGN_OR_RETURN(transient_, FindTransientObjects(sides_, objects_));
    if (request_.squash) {
      VARVE_RETURN_IF_ERROR(Forget(transient_));
    } else if (!sides_.has_diverged() && HasStampedFiles(sides_, changes_, objects_)) {
      plan_.sides.onto = sides_.start;  // a fast-forward never has to write a file
    }
    VARVE_ASSIGN_OR_RETURN(plan_.shifts, Shifts::Read(sides_, changes_));
    MarkPublishedTables();
    VARVE_RETURN_IF_ERROR(RemoveTakenBackDefinitions(&states_, &changes_, &objects_));
    VARVE_RETURN_IF_ERROR(RemoveIncidentalEnds(sides_, objects_, &changes_));
    VARVE_RETURN_IF_ERROR(FindConflicts(&states_, plan_.shifts, target, &changes_, &objects_));
    if (request_.strict) VARVE_RETURN_IF_ERROR(RefuseSharedTables(&states_, &objects_));
    if (request_.squash) {
      VARVE_RETURN_IF_ERROR(FindStepsInTables());
    } else {
      MarkTablesWithStampedFiles(sides_, changes_, &objects_);
    }
    VARVE_ASSIGN_OR_RETURN(with_changed_past_,
                           FindTablesWithChangedPast(sides_, objects_, request_.rows));
    for (const int64_t id : with_changed_past_) objects_.at(id).MergeByRows(kChangedPast);
    VARVE_RETURN_IF_ERROR(ResolveObjects());
    VARVE_RETURN_IF_ERROR(RecountRows(&states_, &objects_));
    if (request_.fast_forward_only) {
      VARVE_ASSIGN_OR_RETURN(plan_.has_main_changed, states_.HasMainChanged());
    }
    VARVE_RETURN_IF_ERROR(FindLostFiles(sides_, changes_, &objects_));
    if (request_.squash) VARVE_RETURN_IF_ERROR(Squash(sides_, &changes_));
    NoteRowIdShifts();
    VARVE_RETURN_IF_ERROR(NoteChangesBeforeDrops());
    VARVE_RETURN_IF_ERROR(Report());
    return std::move(plan_);
  }

 private:
  absl::Status Select() {
    VARVE_ASSIGN_OR_RETURN(Discarded discarded,
                           ApplySelection(sides_, request_.selection, &changes_, &objects_));
    plan_.report.discarded = std::move(discarded.names);
    for (const auto& [id, object] : objects_) {
      plan_.chosen.insert(id);
      if (object.kind == "table" && !object.branch.empty()) chosen_tables_.insert(id);
    }
    const ChangedRelation& listed = changes_.Of(kSnapshotChanges);
    const auto first = std::ranges::find_if(listed.versions, [&](const ChangedVersion& version) {
      return !listed.Text(version.row(), "changes_made").empty();
    });
    TakenPart& part = plan_.part;
    part.start = sides_.start;
    part.head = sides_.branch.last_snapshot();
    part.first_change = first == listed.versions.end() ? part.head + 1 : first->begin;
    part.is_squashed = request_.squash;
    part.discarded = std::move(discarded.keys);
    return absl::OkStatus();
  }

  // A dropped table comes without its earlier changes in a squash, and if main has dropped it too.
  // Relatives keep those, also of earlier merges for which this one does not make up.
  absl::Status NoteChangesBeforeDrops() {
    std::set<int64_t> live;
    for (const int64_t id : chosen_tables_) {
      VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> naming, LastNaming(sides_.branch, id));
      if (!naming.has_value() || naming->is_live) {
        live.insert(id);
      } else if (request_.squash || !objects_.contains(id)) {
        VARVE_ASSIGN_OR_RETURN(const std::string key, KeyOfObject(sides_.branch, id));
        plan_.part.discarded.insert(KeyOfChangesBeforeDrop(key));
      }
    }
    for (const auto& [id, until] : sides_.published) {
      VARVE_ASSIGN_OR_RETURN(const std::string key, KeyOfObject(sides_.branch, id));
      if (!live.contains(id) &&
          PublishedUntil(*sides_.ref, KeyOfChangesBeforeDrop(key)) <
              std::min<std::optional<SnapshotId>>(until, PublishedUntil(*sides_.ref, key))) {
        plan_.part.discarded.insert(KeyOfChangesBeforeDrop(key));
      }
    }
    return absl::OkStatus();
  }

  std::vector<RowIdRange> SharedRowIds(int64_t table) const {
    const auto rows = plan_.part.own_rows.find(table);
    if (rows == plan_.part.own_rows.end() || !sides_.IdOnMain(table).has_value()) return {};
    return MergedRowIds(*sides_.ref, rows->second);
  }

  // Main has earlier rows of it from another branch, with other ids and perhaps in other files.
  bool IsPublished(int64_t table) const {
    return sides_.published.contains(table) || !SharedRowIds(table).empty();
  }

  void MarkPublishedTables() {
    for (auto& [id, object] : objects_) {
      if (object.kind == "table" && IsPublished(id)) {
        object.MergeByRows("main has its earlier changes already");
      }
    }
    const ChangedRelation& files = changes_.Of(kDataFile);
    for (const ChangedVersion& file : files.versions) {
      const std::optional<int64_t> partitioning = files.Int(file.row(), "partition_id");
      if (partitioning.has_value() && !plan_.shifts.IdOf(*partitioning).has_value()) {
        with_lost_partitions_.insert(files.OwnerOf(file.row()).value_or(-1));
      }
    }
  }

  absl::StatusOr<std::set<std::string>> KeepableInlined(int64_t table, const BranchChange& object) {
    VARVE_ASSIGN_OR_RETURN(const ObjectStates* const states, states_.Of(table, object.branch));
    return FindKeepableInlined(sides_, *states, table, request_.squash);
  }

  absl::Status Forget(const std::set<int64_t>& objects) {
    for (const int64_t id : objects) {
      objects_.erase(id);
      plan_.merged_rows.erase(id);
      if (transient_.contains(id)) changes_.dropped_tables.erase(id);
    }
    return LeaveOut(objects, &changes_);
  }

  absl::Status FindStepsInTables() {
    const std::set<int64_t> with_steps = FindTablesWithSteps(changes_);
    for (auto& [id, object] : objects_) {
      if (object.kind != "table") continue;
      VARVE_ASSIGN_OR_RETURN(const auto keepable, KeepableInlined(id, object));
      if (with_steps.contains(id) || HasUnkeepableInlined(changes_, id, keepable)) {
        object.MergeByRows("its files or inlined rows have steps that the squash removes");
      }
    }
    return absl::OkStatus();
  }

  absl::StatusOr<RowMergeRequest> RequestFor(int64_t table, const BranchChange& object) {
    const ReadView base = sides_.BaseOf(table);
    VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters,
                           ReadCounters(base.state(), base.snapshot()));
    VARVE_ASSIGN_OR_RETURN(const int64_t next_row_id, ReadNextRowId(sides_.fork, table));
    VARVE_ASSIGN_OR_RETURN(const ObjectStates* const states, states_.Of(table, object.branch));
    RowMergeRequest request{
        .side = sides_.branch,
        .table = table,
        .base = base.snapshot(),
        .first_new_file = counters.next_file_id,
        .step = sides_.start + 1,
        .snapshot_shift = sides_.snapshot_shift(),
        .first_row_id = std::max<int64_t>(next_row_id, 0),
        .row_id_shift = plan_.shifts.OfRowIds(table).by,
        .shared_row_ids = SharedRowIds(table),
        .may_keep_files = MayKeepFiles(*states, object) && !with_lost_partitions_.contains(table)};
    // Values would mislead: the other branch may have ended a row, and main have no record of it.
    if (IsPublished(table)) request.identity = RowIdentity::kId;
    request.replaces_files = !FindNarrowedColumn(states->base, states->branch).empty();
    if (object.sheds_definition) request.first_foreign_id = counters.next_catalog_id;
    if (const std::optional<int64_t> on_main = sides_.IdOnMain(table)) {
      request.target = TableState{sides_.main, *on_main};
      const SnapshotId common = std::min(sides_.fork.snapshot(), sides_.main.last_snapshot());
      request.known_until = common;
      const CatalogState& fork = *sides_.fork.state();
      VARVE_ASSIGN_OR_RETURN(const bool by_branch, HasRestoredSince(*sides_.branch.state(), fork));
      VARVE_ASSIGN_OR_RETURN(const bool by_main, HasRestoredSince(*sides_.main.state(), fork));
      // The base of a branch of the past has the mark of main's later restores.
      request.have_both_restored = by_branch && (by_main || sides_.ref->keeps_base);
      if (!later_.has_value()) {
        VARVE_ASSIGN_OR_RETURN(later_, LaterCommits::Read(sides_.main, common));
      }
      if (later_->MayHaveDeleted(*on_main) &&
          (!IsPublished(table) || later_->MayHaveMergedFiles(*on_main))) {
        request.deletes_after = common;
      }
    }
    const auto drop = changes_.dropped_tables.find(table);
    if (drop != changes_.dropped_tables.end()) request.until = drop->second;
    if (request_.squash) {
      request.net_at = request.until == kNoEnd ? sides_.branch.last_snapshot() : request.base;
    }
    if (object.sheds_steps && !request_.squash) {
      request.step = LastJoinedStep(object);
      if (object.joined_steps.has_value()) {
        request.net_from = object.joined_steps->begin;
      } else {
        request.net_at = request.step;
      }
      return request;
    }
    VARVE_ASSIGN_OR_RETURN(request.keepable_inlined, KeepableInlined(table, object));
    return request;
  }

  SnapshotId LastJoinedStep(const BranchChange& object) const {
    assert(object.sheds_steps);
    return object.joined_steps.has_value() ? object.joined_steps->end - 1
                                           : sides_.branch.last_snapshot();
  }

  // For an object whose steps are not all kept.
  void NoteJoined(int64_t id) {
    const auto steps = steps_.find(id);
    if (steps == steps_.end() || !objects_.contains(id)) return;
    const BranchChange& object = objects_.at(id);
    const auto published = sides_.published.find(id);
    const auto first = object.joined_steps.has_value()
                           ? steps->second.lower_bound(object.joined_steps->begin)
                           : steps->second.upper_bound(
                                 published == sides_.published.end() ? 0 : published->second);
    if (first == steps->second.end()) return;
    const SnapshotId last = object.sheds_steps ? LastJoinedStep(object) : *steps->second.rbegin();
    plan_.part.joined.push_back(
        {OrdinalOf(*sides_.ref, *first), OrdinalOf(*sides_.ref, last), object.name});
  }

  // The net change does not show that a row was restored, if DuckDB has given it another id since.
  absl::StatusOr<RowMergeResult> MergeRows(const RowMergeRequest& request) const {
    VARVE_ASSIGN_OR_RETURN(RowMergeResult merged, request_.rows->Merge(request));
    if ((!request.net_at.has_value() && !request.net_from.has_value()) ||
        !request.have_both_restored || request.only_counts || merged.rows_added == 0 ||
        !merged.conflict.empty()) {
      return merged;
    }
    RowMergeRequest steps = request;
    steps.net_at.reset();
    steps.net_from.reset();
    steps.only_conflicts = true;
    VARVE_ASSIGN_OR_RETURN(RowMergeResult of_steps, request_.rows->Merge(steps));
    return std::move(of_steps.conflict.empty() ? merged : of_steps);
  }

  // Returns whether the branch has taken all its changes to the table back. `is_same`: it has the
  // definition of its base.
  absl::StatusOr<bool> ResolveTable(int64_t table, bool is_same, BranchChange* object) {
    const bool has_conflict = !object->conflict.empty();
    if (is_same && !ChangesPartOf(changes_, table, HoldsTableContents)) return true;
    // A restore, and an update that is taken back, both add and end rows.
    const bool may_be_unchanged =
        is_same && !object->may_hide_changes &&
        (object->rows_added == object->rows_deleted || sides_.published.contains(table));
    if (has_conflict && !may_be_unchanged) return false;
    if (request_.rows == nullptr) {
      object->Refuse(object->by_rows);
      return false;
    }
    if (transient_.contains(table)) {
      VARVE_ASSIGN_OR_RETURN(const auto last, LastVersion(sides_.branch, kTable, table));
      if (last.has_value()) changes_.dropped_tables[table] = static_cast<int64_t>(last->end);
    }
    VARVE_ASSIGN_OR_RETURN(RowMergeRequest request, RequestFor(table, *object));
    request.only_counts = has_conflict;
    request.skips_if_unchanged = is_same && (has_conflict || !sides_.keeps_steps);
    absl::StatusOr<RowMergeResult> merged = MergeRows(request);
    if (absl::IsFailedPrecondition(merged.status())) {
      object->Refuse(StrCat(object->by_rows,
                            ", and it cannot be merged by rows: ", MessageOf(merged.status())));
      return false;
    }
    VARVE_RETURN_IF_ERROR(merged.status());
    if (request.skips_if_unchanged && merged->is_unchanged()) return true;
    object->rows_added = merged->rows_added;
    object->rows_deleted = merged->rows_deleted;
    if (!merged->conflict.empty() && with_changed_past_.contains(table))
      merged->conflict = StrCat(kChangedPast, ", or ", merged->conflict);
    object->Refuse(merged->conflict);
    if (!object->conflict.empty()) return false;
    object->files_added = std::ssize(merged->kept_files) + std::ssize(merged->new_files);
    if (object->sheds_steps && !object->sheds_definition) {  // clients need one for the new columns
      VARVE_ASSIGN_OR_RETURN(request.keepable_inlined, KeepableInlined(table, *object));
    }
    VARVE_RETURN_IF_ERROR(KeepOnlyMergedRows(request, *merged, &changes_));
    if (merged->has_lost_steps) object->joined_steps.reset();
    if (merged->has_lost_steps || object->sheds_definition || object->sheds_steps)
      NoteJoined(table);
    plan_.merged_rows[table] = *std::move(merged);
    return false;
  }

  // Handles the objects that cannot be merged as they are stored.
  absl::Status ResolveObjects() {
    std::set<int64_t> taken_back;
    for (auto& [id, object] : objects_) {
      const bool is_open = !object.conflict.empty() || !object.by_rows.empty();
      if (!is_open && !object.branch.contains(Act::kAlter)) continue;
      VARVE_ASSIGN_OR_RETURN(const ObjectStates* const states, states_.Of(id, object.branch));
      const ObjectDefinition& then = states->base;
      const ObjectDefinition& now = states->branch;
      object.columns = DescribeColumnChanges(then, now);
      if (!is_open) continue;
      if (transient_.contains(id)) {
        if (object.kind == "table" && object.conflict.empty()) {  // it may yet be undropped
          VARVE_RETURN_IF_ERROR(ResolveTable(id, /*is_same=*/false, &object).status());
          object.rows_added = object.rows_deleted = 0;
          if (object.conflict.empty()) continue;
        }
        taken_back.insert(transient_.begin(), transient_.end());  // the others may lie in it
        continue;
      }
      bool is_taken_back = then == now;
      if (object.kind == "table") {
        VARVE_ASSIGN_OR_RETURN(is_taken_back, ResolveTable(id, then == now, &object));
      }
      if (!is_taken_back) continue;
      object.joined_steps.reset();
      taken_back.insert(id);
    }
    for (const int64_t id : taken_back) NoteJoined(id);
    VARVE_RETURN_IF_ERROR(Forget(taken_back));
    if (taken_back.empty()) return absl::OkStatus();
    return FindNameConflicts(&states_, plan_.shifts, &changes_, &objects_);
  }

  // Main takes all row ids of a table with its statistics, also those of rows that are left out.
  void NoteRowIdShifts() {
    const ChangedRelation& statistics = changes_.Of(kTableStats);
    for (const ChangedVersion& version : statistics.versions) {
      const int64_t table = statistics.OwnerOf(version.row()).value_or(-1);
      if (version.after.has_value() && plan_.part.own_rows.contains(table)) {
        plan_.part.row_id_shifts[table] = plan_.shifts.OfRowIds(table).by;
      }
    }
  }

  absl::Status Report() {
    MergeReport& report = plan_.report;
    report.head = sides_.branch.last_snapshot();
    const SnapshotId own = report.head - sides_.start;
    report.first_snapshot = sides_.main.last_snapshot() + 1;
    report.last_snapshot = sides_.onto + (request_.squash ? std::min<SnapshotId>(own, 1) : own);
    report.state = StateOfBranch(*sides_.ref, sides_.branch.csn());
    VARVE_ASSIGN_OR_RETURN(report.objects, CompareOptions(sides_, changes_));
    for (auto& [id, object] : objects_) {
      const int64_t growth = object.rows_added - object.rows_deleted;
      if (object.kind == "table") plan_.growth[id] = {growth, growth};
      if (object.branch.contains(Act::kDrop) && object.branch.contains(Act::kRename)) {
        // An undrop, too, gives the object a new row.
        VARVE_ASSIGN_OR_RETURN(const ObjectDefinition now, ReadDefinition(sides_.branch, id));
        VARVE_ASSIGN_OR_RETURN(const ObjectDefinition then, ReadDefinition(sides_.BaseOf(id), id));
        if (now.exists()) object.branch.insert(Act::kRestore);
        if (now.exists() && now.HasNameOf(then)) object.branch.erase(Act::kRename);
      }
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
  MergeStates states_{&plan_.sides, request_.rows};
  ObjectChanges objects_;
  std::optional<LaterCommits> later_;  // main's
  SnapshotsOfObjects steps_;           // only if they are to be kept
  std::set<int64_t> chosen_tables_;
  std::set<int64_t> transient_;
  std::set<int64_t> with_changed_past_;
  std::set<int64_t> with_lost_partitions_;  // tables with files in a partitioning that main lacks
};

}  // namespace

absl::StatusOr<MergePlan> PlanMerge(MergeSides sides, const RowTransaction& target,
                                    const MergeRequest& request) {
  return MergePlanner(std::move(sides), &request).Run(target);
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
