#include "refs/merge/unmerge.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "base/failpoint.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/audit_actions.h"
#include "catalog/changes_made.h"
#include "catalog/commit_view.h"
#include "catalog/snapshot_counters.h"
#include "lake/transaction.h"
#include "lake/undo.h"
#include "refs/merge/last_merge.h"
#include "refs/merge/object_changes.h"
#include "refs/merge/object_definition.h"
#include "refs/merge/postcondition.h"
#include "refs/merge/row_difference.h"
#include "refs/merge/type_changes.h"
#include "refs/merge/undo_progress.h"
#include "refs/merge/undone_comments.h"
#include "relations/ownership.h"

namespace varve {
namespace {

constexpr std::string_view kRestoreAction = "restore";
constexpr std::string_view kDropAction = "drop";
constexpr std::string_view kRevertAction = "revert rows";
constexpr const char* kChangedSince = "its definition has changed since";
constexpr const char* kReplacedSince = "it has been replaced since";

// One of the three states.
struct NamedView {
  ReadView view;
  std::shared_ptr<const NameIndex> names;

  static absl::StatusOr<NamedView> Load(ReadView view) {
    VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const NameIndex> names, NameIndex::Load(view));
    return NamedView{std::move(view), std::move(names)};
  }
  // What has the name of `like` here, unless that is `object`.
  std::optional<NamedObject> FindOther(const ObjectDefinition& like, int64_t object) const {
    const std::optional<NamedObject> holder =
        like.exists() ? names->FindByPath(like.space, like.path) : std::nullopt;
    return holder.has_value() && holder->id != object ? holder : std::nullopt;
  }
};

struct Definitions {
  ObjectDefinition before;
  ObjectDefinition merged;
  ObjectDefinition now;
};

// Rows come back in new files, whose statistics tell.
bool MayBreakNotNull(const ObjectDefinition& before, const ObjectDefinition& now,
                     const RowMergeResult& rows) {
  const std::set<int64_t> checked = before.NotNullColumns();
  for (const int64_t column : now.NotNullColumns()) {
    for (const RowMergeResult::NewFile& file : rows.new_files) {
      const auto has_no_nulls = [&](const ColumnStatistics& statistics) {
        return statistics.column_id == column && statistics.null_count == 0;
      };
      if (!checked.contains(column) && std::ranges::none_of(file.data.statistics, has_no_nulls)) {
        return true;
      }
    }
  }
  return false;
}

class Unmerge {
 public:
  Unmerge(const UnmergeRequest* request, const LastMerge* merge, NamedView before, NamedView merged,
          NamedView now)
      : request_(*request),
        merge_(*merge),
        before_(std::move(before)),
        merged_(std::move(merged)),
        now_(std::move(now)) {}

  // Stages all steps, unless the report has conflicts.
  absl::StatusOr<UnmergeReport> Stage(Transaction* lake) {
    VARVE_ASSIGN_OR_RETURN(later_, LaterCommits::Read(now_.view, merge_.last));
    VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> objects, FindObjects());
    for (const int64_t id : objects) VARVE_RETURN_IF_ERROR(PlanObject(id));
    for (auto& [id, step] : steps_) VARVE_RETURN_IF_ERROR(CheckLaterDeletes(id, &step));
    for (auto& [id, step] : steps_) VARVE_RETURN_IF_ERROR(CheckLaterDrop(id, &step));
    if (!request_.rows_only) VARVE_RETURN_IF_ERROR(PlanRecreatedSchemas());
    FindTakenNames();
    const auto has_conflict = [](const auto& entry) { return !entry.second.conflict.empty(); };
    if (std::ranges::none_of(steps_, has_conflict)) VARVE_RETURN_IF_ERROR(StageSteps(lake));
    UnmergeReport report{.first_snapshot = merge_.first,
                         .last_snapshot = merge_.last,
                         .warnings = lake->inexact_restores()};
    report.warnings.insert(report.warnings.end(), warnings_.begin(), warnings_.end());
    for (const auto& [id, step] : steps_) {
      VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> naming, LastNaming(now_.view, id));
      VARVE_ASSIGN_OR_RETURN(std::string name, PathOfNaming(now_.view, *naming));
      report.objects.push_back({.name = std::move(name),
                                .kind = BuiltinRelationById(step.relation)->short_name(),
                                .action = step.ReportedAction(),
                                .conflict = step.conflict});
    }
    for (const std::string& schema : FindReturningSchemas()) {
      report.objects.push_back({.name = schema, .kind = "schema", .action = kRestoreAction});
    }
    std::ranges::stable_sort(report.objects, {}, &UnmergeReport::Object::name);
    return report;
  }

  absl::Status CheckOutcome(const CommitView& commit) const {
    Postcondition expected{.source = before_.view,
                           .base_of = [&](int64_t) { return merged_.view; },
                           .id_on_target = [](int64_t object) { return object; },
                           .objects = redefined_};
    for (const auto& [id, step] : steps_) {
      if (step.action == kRevertAction) {
        const int64_t rows = step.rows.rows_added - step.rows.rows_deleted;
        expected.growth[id] = {rows, rows};
      } else if (step.relation == kTable) {
        VARVE_ASSIGN_OR_RETURN(const StoredDifference rows,
                               CompareStoredRows({now_.view, id}, {before_.view, id}));
        expected.growth[id] = {rows.least_growth, rows.most_growth};
      }
    }
    return expected.Check(commit);
  }

 private:
  struct Step {
    RelationId relation = 0;
    std::string_view action;
    std::string conflict;
    ObjectDefinition restored;
    RowMergeResult rows;                   // of kRevertAction
    std::vector<EarlierComment> comments;  // likewise
    bool is_done = false;                  // of the drop of a schema

    std::string_view ReportedAction() const {
      if (comments.empty() || !conflict.empty()) return action;
      return rows.is_unchanged() ? "revert comments" : "revert rows and comments";
    }
  };

  // Those that the merge may have changed: all, if a list of its changes has expired.
  absl::StatusOr<std::set<int64_t>> FindObjects() const {
    std::set<int64_t> objects;
    const CommitView lake(now_.view.state());
    SnapshotId listed = 0;
    for (SnapshotId id = merge_.first; id <= merge_.last; ++id) {
      VARVE_RETURN_IF_ERROR(
          lake.ForEachRow(CommitView::Side::kBefore, kSnapshotChanges, {static_cast<int64_t>(id)},
                          VersionSet::kLive, [&](const VisitedRow& row) -> absl::Status {
                            ++listed;
                            VARVE_ASSIGN_OR_RETURN(const std::vector<Action> actions,
                                                   ParseChangesMade(row.Text("changes_made")));
                            for (const Action& action : actions) {
                              if (!IsCreation(action.operation)) objects.insert(action.id);
                            }
                            return absl::OkStatus();
                          }));
    }
    const auto is_of_merge = [&](SnapshotId id) { return id >= merge_.first && id <= merge_.last; };
    const bool is_complete = listed == merge_.last - merge_.first + 1;
    for (const ObjectColumns& of : ObjectRelations()) {
      VARVE_RETURN_IF_ERROR(lake.ForEachRow(CommitView::Side::kBefore, of.relation, {},
                                            VersionSet::kBoth, [&](const VisitedRow& row) {
                                              if (!is_complete || is_of_merge(row.begin()) ||
                                                  is_of_merge(row.end()))
                                                objects.insert(row.Key(0));
                                              return absl::OkStatus();
                                            }));
    }
    return objects;
  }

  absl::Status PlanObject(int64_t id) {
    Definitions object;
    VARVE_ASSIGN_OR_RETURN(object.before, ReadDefinition(before_.view, id));
    VARVE_ASSIGN_OR_RETURN(object.merged, ReadDefinition(merged_.view, id));
    if (!object.before.exists() && !object.merged.exists()) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(object.now, ReadDefinition(now_.view, id));
    const RelationId relation = (object.before.exists() ? object.before : object.merged).relation;
    if (relation == kTable && !object.merged.exists() && object.now.exists() &&
        (request_.rows_only || object.now == object.before)) {
      return PlanUndropped(id);
    }
    if (request_.rows_only || object.before == object.merged) {
      return relation == kTable && object.merged.exists() ? PlanRows(id, object) : absl::OkStatus();
    }
    if (relation != kTable) return PlanByName(id, object);
    VARVE_RETURN_IF_ERROR(PlanTable(id, object));
    const bool has_conflict = steps_.contains(id) && !steps_.at(id).conflict.empty();
    return has_conflict ? PlanComments(id, object) : absl::OkStatus();
  }

  // Replaces the step of a table that cannot be restored as a whole, if it can.
  absl::Status PlanComments(int64_t id, const Definitions& object) {
    auto comments = FindEarlierComments(object.before, object.merged, object.now);
    if (!comments.has_value() || now_.FindOther(object.merged, id).has_value())
      return absl::OkStatus();
    steps_.erase(id);
    VARVE_RETURN_IF_ERROR(PlanRows(id, object));
    if (comments->empty()) return absl::OkStatus();
    steps_.try_emplace(id, Step{.relation = kTable, .action = kRevertAction});
    steps_.at(id).comments = *std::move(comments);
    return absl::OkStatus();
  }

  Step& AddStep(int64_t id, const Definitions& object, std::string conflict) {
    const bool restores = object.before.exists();
    return steps_[id] = {.relation = (restores ? object.before : object.merged).relation,
                         .action = restores ? kRestoreAction : kDropAction,
                         .conflict = std::move(conflict),
                         .restored = object.before};
  }

  // A schema, a view or a macro is what its name means, whatever its id.
  absl::Status PlanByName(int64_t id, const Definitions& object) {
    const auto& [before, merged, now] = object;
    if (before.exists() && merged.exists()) {
      if (now == before) return absl::OkStatus();
      AddStep(id, object, now == merged ? "" : kChangedSince);
      redefined_.insert(id);
      return absl::OkStatus();
    }
    const ObjectDefinition& named = before.exists() ? before : merged;
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition was,
                           ReadNamesake(before_.view, *before_.names, named));
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition became,
                           ReadNamesake(merged_.view, *merged_.names, named));
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition is, ReadNamesake(now_.view, *now_.names, named));
    if (was == became || is == was ||
        (before.exists() ? now.exists() : !now.exists() && !is.exists()))
      return absl::OkStatus();
    const std::optional<NamedObject> rebuilt =
        before.exists() ? std::nullopt : now_.FindOther(merged, id);
    const bool has_changed =
        !before.exists() && (is != merged || (rebuilt.has_value() && now.exists()));
    AddStep(rebuilt.has_value() && !has_changed ? rebuilt->id : id, object,
            has_changed ? kChangedSince : "");
    redefined_.insert(id);
    return absl::OkStatus();
  }

  absl::StatusOr<bool> HaveRowsChangedSince(const ReadView& then, int64_t id,
                                            const Definitions& object) const {
    const auto& [before, merged, now] = object;
    RowDifference later({then, id}, {now_.view, id}, std::nullopt, request_.rows);
    VARVE_ASSIGN_OR_RETURN(const bool has_changed, later.ChangesRows());
    // A merge or an undo can update a column that has been dropped, or digits that a type rounds.
    if (has_changed || !before.exists() || !HidesValues(before, now) ||
        (later_.is_complete() && later_.Rewrites(id).empty())) {
      return has_changed;
    }
    return later.ChangesColumnsOf(before_.view.snapshot());
  }

  // Equal rows under other ids are the work of a later commit.
  absl::StatusOr<bool> WereRowsLoadedAgain(int64_t id) const {
    if (!later_.MayHaveInserted(id)) return false;
    return RowDifference({merged_.view, id}, {now_.view, id}, std::nullopt, request_.rows)
        .AddsRows(RowDifference::Matching::kByIdsAndValues);
  }

  // One that the merge has created, dropped, renamed or altered.
  absl::Status PlanTable(int64_t id, const Definitions& object) {
    const auto& [before, merged, now] = object;
    if (now == before && before.exists()) return PlanRows(id, object);
    if (now == before) {
      const std::optional<NamedObject> holder = now_.FindOther(merged, id);
      const std::optional<NamedObject> former = before_.FindOther(merged, id);
      if (holder.has_value() && (!former.has_value() || former->id != holder->id))
        AddStep(id, object, kReplacedSince);
      return absl::OkStatus();
    }
    redefined_.insert(id);
    const char* const change = now.exists() ? kChangedSince : "it has been dropped since";
    Step& step = AddStep(id, object, now == merged ? "" : change);
    if (now != merged) return absl::OkStatus();
    if (!now.exists()) {
      return CommitView(now_.view.state())
          .ForEachRow(CommitView::Side::kBefore, kTable, {id}, VersionSet::kEnded,
                      [&](const VisitedRow& row) {
                        if (row.begin() > merge_.last)
                          step.conflict = "it has been brought back since, and dropped again";
                        return absl::OkStatus();
                      });
    }
    VARVE_ASSIGN_OR_RETURN(bool has_changed, HaveRowsChangedSince(merged_.view, id, object));
    if (!has_changed) {
      VARVE_ASSIGN_OR_RETURN(has_changed, WereRowsLoadedAgain(id));
    }
    if (has_changed && before.exists()) {  // they may be undone already
      VARVE_ASSIGN_OR_RETURN(has_changed, HaveRowsChangedSince(before_.view, id, object));
    }
    if (has_changed)
      step.conflict = "the merge has created or altered it, and its rows have changed since";
    return absl::OkStatus();
  }

  // One that the merge has dropped. It may be back with what the merge did to its rows before that.
  absl::Status PlanUndropped(int64_t id) {
    SnapshotId last_shown = merge_.first - 1;
    const auto note_end = [&](const VisitedRow& row) {
      if (row.end() <= merge_.last) last_shown = std::max(last_shown, row.end() - 1);
      return absl::OkStatus();
    };
    VARVE_RETURN_IF_ERROR(
        CommitView(now_.view.state())
            .ForEachRow(CommitView::Side::kBefore, kTable, {id}, VersionSet::kEnded, note_end));
    for (const ReadView& view : {ReadView(now_.view.state(), last_shown), now_.view}) {
      VARVE_ASSIGN_OR_RETURN(
          const bool differs,
          RowDifference({before_.view, id}, {view, id}, std::nullopt, request_.rows).ChangesRows());
      if (!differs) return absl::OkStatus();
    }
    // A restore may have gone back further than the merge.
    if (merge_.may_be_restored) {
      VARVE_ASSIGN_OR_RETURN(const bool is_undone, LacksChanges({now_.view, id}, merge_.first - 1,
                                                                last_shown, request_.rows));
      if (is_undone) return absl::OkStatus();
    }
    steps_[id] = {
        .relation = kTable,
        .action = kRevertAction,
        .conflict = "the merge has changed its rows and dropped it, and it is back since"};
    return absl::OkStatus();
  }

  // A conflict where the three states cannot tell the merge's changes from those of later deletes.
  absl::StatusOr<RowMergeResult> RevertOnlyItsRows(RowMergeRequest request) const {
    VARVE_ASSIGN_OR_RETURN(RowMergeResult rows, request_.rows->Merge(request));
    if (!rows.conflict.empty() || rows.is_unchanged() || request.only_counts ||
        !later_.MayHaveDeleted(request.table)) {
      return rows;
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_sorted, WasSorted(now_.view, request.table));
    if (is_sorted && std::exchange(request.identity, RowIdentity::kId) != RowIdentity::kId) {
      VARVE_ASSIGN_OR_RETURN(const RowMergeResult by_ids, request_.rows->Merge(request));
      if (!by_ids.conflict.empty() || by_ids.rows_deleted != rows.rows_deleted) {
        return RowMergeResult{.conflict =
                                  "rows have been deleted since, and a compaction has made "
                                  "the rows of this sorted table exchange their ids"};
      }
    }
    if (rows.rows_added == 0) return rows;
    request.only_counts = true;
    VARVE_ASSIGN_OR_RETURN(const RowMergeResult of_merge, request_.rows->Merge(request));
    if (rows.rows_added == of_merge.rows_added) return rows;
    return RowMergeResult{.conflict =
                              "some of the rows that the merge removed are back, so the "
                              "others may have been deleted since"};
  }

  // Rows that an undo has brought back, and a later commit has changed again, stay as they are.
  absl::Status CheckLaterDeletes(int64_t table, Step* step) const {
    if (step->relation != kTable || !step->conflict.empty() ||
        (step->action != kRestoreAction && step->rows.rows_added == 0)) {
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(step->conflict,
                           FindRepeatedDeletes({now_.view, table}, merge_, later_, request_.rows));
    if (!step->conflict.empty()) step->action = kRevertAction;
    return absl::OkStatus();
  }

  absl::StatusOr<RowMergeResult> RevertRows(int64_t table, const Definitions& object) const {
    if (request_.rows == nullptr) return RowMergeResult{.conflict = "its rows have changed since"};
    VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters,
                           ReadCounters(now_.view.state(), merge_.first - 1));
    absl::StatusOr<RowMergeResult> rows = RevertOnlyItsRows(
        {.side = now_.view,
         .table = table,
         .base = merge_.last,
         .first_new_file = counters.next_file_id,
         .net_at = merge_.first - 1,
         .step = now_.view.last_snapshot() + 1,
         .only_counts = !object.now.exists(),
         .skips_if_unchanged = true,
         .accepts_agreement = true,
         .target = TableState{now_.view, table},
         .identity =
             later_.MayHaveMergedFiles(table) ? RowIdentity::kIdUnlessSorted : RowIdentity::kId,
         .known_until = merge_.last,
         .have_both_restored = merge_.may_be_restored,
         .may_keep_files = object.now.layout == object.before.layout});
    if (!absl::IsFailedPrecondition(rows.status())) return rows;
    return RowMergeResult{.conflict =
                              StrCat("its rows have changed since, and cannot be compared: ",
                                     MessageOf(rows.status()))};
  }

  // The rows of a table whose definition stays as it is now.
  absl::Status PlanRows(int64_t id, const Definitions& object) {
    const auto& [before, merged, now] = object;
    const bool is_replaced =
        now_.FindOther(merged, id).has_value() && (now != before || !now.exists());
    if (!before.exists() && before_.FindOther(merged, id).has_value()) {
      steps_[id] = {
          .relation = kTable,
          .action = kDropAction,
          .conflict = "the merge has replaced it, so its rows come back only without --rows-only"};
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const StoredDifference of_merge,
                           CompareStoredRows({before_.view, id}, {merged_.view, id}));
    if (!now.exists() && !is_replaced) {
      if (!of_merge.empty()) {
        warnings_.push_back(StrCat("table ", PathText(merged.path),
                                   " has been dropped since, and keeps the "
                                   "merge's changes; after an undrop, run unmerge again"));
      }
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const StoredDifference left,
                           CompareStoredRows({before_.view, id}, {now_.view, id}));
    if (of_merge.empty() || (now.exists() && left.empty())) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const StoredDifference later,
                           CompareStoredRows({merged_.view, id}, {now_.view, id}));
    const bool can_restore = later.empty() && now == merged && before == merged;
    const bool has_only_added =
        of_merge.ended.empty() && of_merge.changed.empty() && of_merge.ended_rows.empty();
    RowMergeResult rows;
    if (!can_restore || !has_only_added) {
      VARVE_ASSIGN_OR_RETURN(rows, RevertRows(id, object));
      if (rows.conflict.empty() && rows.is_unchanged()) return absl::OkStatus();
    }
    if (can_restore && (has_only_added || !rows.conflict.empty())) {
      AddStep(id, object, "");
      return absl::OkStatus();
    }
    const std::string column = rows.rows_added > 0 ? FindReplacedColumn(before, now) : "";
    const std::string narrowed = rows.rows_added > 0 ? FindNarrowedColumn(before, now) : "";
    if (is_replaced) {
      rows.conflict = kReplacedSince;
    } else if (!column.empty()) {
      rows.conflict = StrCat("rows would come back, and the column ", column, " has been replaced");
    } else if (!narrowed.empty()) {
      rows.conflict =
          StrCat("rows would come back, and the column ", narrowed, " has a narrower type now");
    } else if (MayBreakNotNull(before, now, rows)) {
      rows.conflict = "rows with NULLs would come back, and NOT NULL has been set since";
    }
    steps_[id] = {.relation = kTable, .action = kRevertAction, .conflict = rows.conflict};
    steps_[id].rows = std::move(rows);
    return absl::OkStatus();
  }

  // To its users, what has replaced an object is that object, and they may have dropped it.
  absl::Status CheckLaterDrop(int64_t id, Step* step) const {
    const std::optional<NamedObject> successor = merged_.FindOther(step->restored, id);
    if (!step->conflict.empty() || !successor.has_value() ||
        now_.FindOther(step->restored, id).has_value()) {
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition now, ReadDefinition(now_.view, successor->id));
    if (!now.exists()) {
      step->conflict = StrCat("the merge has replaced ", PathText(step->restored.path),
                              ", which has been dropped since; undrop that first");
    }
    return absl::OkStatus();
  }

  // One that the merge has made again has its old name, but not its options and grants.
  absl::Status PlanRecreatedSchemas() {
    for (const SchemaName& schema : before_.names->Schemas()) {
      VARVE_ASSIGN_OR_RETURN(const ObjectDefinition old, ReadDefinition(before_.view, schema.id));
      const std::optional<NamedObject> made = merged_.FindOther(old, schema.id);
      // The undo of a later merge gives it yet another id.
      const std::optional<NamedObject> holder = now_.FindOther(old, schema.id);
      if (!made.has_value() || !holder.has_value() || steps_.contains(schema.id) ||
          (holder->id != made->id && merge_.was_unmerged)) {
        continue;
      }
      VARVE_ASSIGN_OR_RETURN(const std::string user, ExchangeSchema(*holder));
      if (user.empty()) redefined_.insert(made->id);
      warnings_.push_back(StrCat(
          "schema ", PathText(old.path),
          user.empty() ? " gets the options and grants that it had before the merge made it again"
                       : StrCat(" stays as it is, because of ", user,
                                "; the merge made it again, so check its options and grants")));
    }
    return absl::OkStatus();
  }

  // For its namesake from before the merge, and so the views and macros that both have. Returns
  // the name of an object that prevents it, or nothing.
  absl::StatusOr<std::string> ExchangeSchema(const NamedObject& schema) {
    std::vector<NamedObject> objects = now_.names->ObjectsIn(schema.id);
    objects.push_back(schema);
    std::map<int64_t, Definitions> exchanged;
    for (const NamedObject& object : objects) {
      if (steps_.contains(object.id) && steps_.at(object.id).action == kDropAction) continue;
      VARVE_ASSIGN_OR_RETURN(const ObjectDefinition is, ReadDefinition(now_.view, object.id));
      VARVE_ASSIGN_OR_RETURN(const ObjectDefinition was,
                             ReadNamesake(before_.view, *before_.names, is));
      const std::optional<NamedObject> former = before_.FindOther(is, object.id);
      const bool holds_nothing =
          is.relation == kView || is.relation == kMacro || object.id == schema.id;
      if (!holds_nothing || !former.has_value() || was != is) return PathText(is.path);
      exchanged[object.id].merged = is;
      exchanged[former->id].before = was;
    }
    for (const auto& [id, object] : exchanged) {
      AddStep(id, object, "");
      redefined_.insert(id);
    }
    return "";
  }

  // Those that a later commit has dropped, and that come back with an object inside.
  std::set<std::string> FindReturningSchemas() const {
    std::set<std::string> schemas;
    for (const auto& [id, step] : steps_) {
      for (size_t depth = 1; depth < step.restored.path.size(); ++depth) {
        const NamePathView path = NamePathView(step.restored.path).first(depth);
        if (merged_.names->FindByPath(NameSpace::kSchema, path).has_value() &&
            !now_.names->FindByPath(NameSpace::kSchema, path).has_value()) {
          schemas.insert(PathText(path));
        }
      }
    }
    return schemas;
  }

  void FindTakenNames() {
    for (auto& [id, step] : steps_) {
      if (step.action != kRestoreAction || !step.conflict.empty()) continue;
      const std::optional<NamedObject> holder = now_.FindOther(step.restored, id);
      if (holder.has_value() &&
          (!steps_.contains(holder->id) || steps_.at(holder->id).action == kRevertAction)) {
        step.conflict = StrCat("its name ", PathText(step.restored.path),
                               " has been taken since; rename or drop that first");
      }
    }
  }

  // Drops come first, since what returns may need their names.
  absl::Status StageSteps(Transaction* lake) {
    const SnapshotId to = merge_.first - 1;
    for (const auto& [id, step] : steps_) {
      if (step.action == kRevertAction) {
        VARVE_RETURN_IF_ERROR(lake->RevertRows(id, to, step.rows));
        VARVE_RETURN_IF_ERROR(SetComments(id, step.comments, lake));
      } else if (step.action == kDropAction && step.relation != kSchema) {
        VARVE_RETURN_IF_ERROR(DropNamedObject({step.relation, id}, lake));
      }
    }
    VARVE_RETURN_IF_ERROR(DropEmptySchemas(lake));
    std::vector<std::pair<RelationId, int64_t>> restored;  // they may get each other's names
    for (const auto& [id, step] : steps_) {
      if (step.action != kRestoreAction) continue;
      if (step.relation == kSchema) {
        VARVE_RETURN_IF_ERROR(lake->RecreateSchema(id, to));
      } else {
        restored.emplace_back(step.relation, id);
      }
    }
    if (!restored.empty()) VARVE_RETURN_IF_ERROR(lake->RestoreTogether(restored, to));
    return DropEmptySchemas(lake);  // a restore may have moved a table out
  }

  // The step of one that is not empty has a conflict, until a later call drops it.
  absl::Status DropEmptySchemas(Transaction* lake) {
    for (auto entry = steps_.rbegin(); entry != steps_.rend(); ++entry) {  // inner schemas first
      auto& [id, step] = *entry;
      if (step.relation != kSchema || step.action != kDropAction || step.is_done) continue;
      const absl::Status status = lake->DropSchema(id);
      if (!absl::IsFailedPrecondition(status)) VARVE_RETURN_IF_ERROR(status);
      step.conflict = MessageOf(status);
      step.is_done = status.ok();
    }
    return absl::OkStatus();
  }

  const UnmergeRequest& request_;
  const LastMerge& merge_;
  const NamedView before_;
  const NamedView merged_;
  const NamedView now_;
  LaterCommits later_;
  std::map<int64_t, Step> steps_;  // by object
  std::set<int64_t> redefined_;
  std::vector<std::string> warnings_;
};

absl::Status UnmergeConflicts(const UnmergeRequest& request, const UnmergeReport& report) {
  std::string text;
  bool is_of_definitions = !request.rows_only;
  for (const UnmergeReport::Object& object : report.objects) {
    if (object.conflict.empty()) continue;
    StrAppend(&text, object.kind, " ", object.name, ": ", object.conflict, ". ");
    is_of_definitions &= object.action != kRevertAction;
  }
  return absl::FailedPreconditionError(StrCat(
      "cannot undo the merge of branch '", request.branch, "': ", text, "Nothing was changed. ",
      is_of_definitions ? "--rows-only leaves definitions as they are. " : "",
      "'varve restore' with --to=", report.first_snapshot - 1,
      " discards the merge and all later commits"));
}

absl::StatusOr<UnmergeReport> TryUnmerge(Catalog* main, const UnmergeRequest& request,
                                         bool commits) {
  VARVE_RETURN_IF_ERROR(main->WaitForPublication(main->Written()));
  VARVE_ASSIGN_OR_RETURN(const LastMerge merge,
                         FindLastMerge(*main->LatestState(), request.branch));
  if (merge.stays_undone)  // whatever differs now is the work of later commits
    return UnmergeReport{.first_snapshot = merge.first, .last_snapshot = merge.last};
  const auto load = [&](SnapshotId snapshot) -> absl::StatusOr<NamedView> {
    absl::StatusOr<ReadView> view = main->At(snapshot);
    if (view.ok()) return NamedView::Load(*std::move(view));
    return absl::FailedPreconditionError(
        StrCat("cannot undo the merge of branch '", request.branch, "': ", MessageOf(view.status()),
               ". It needs the merge's last snapshot and the one before the merge"));
  };
  VARVE_ASSIGN_OR_RETURN(NamedView before, load(merge.first - 1));
  VARVE_ASSIGN_OR_RETURN(NamedView merged, load(merge.last));
  std::optional<Unmerge> unmerge;
  SnapshotId planned = 0;
  const auto check = [&](const CommitView& commit) {
    return commit.last_snapshot(CommitView::Side::kBefore) == planned
               ? unmerge->CheckOutcome(commit)
               : absl::AbortedError("the lake has changed");
  };
  VARVE_ASSIGN_OR_RETURN(Transaction lake,
                         BeginTransaction(main, {.row_merger = request.rows, .check = check}));
  planned = lake.base().last_snapshot();
  VARVE_ASSIGN_OR_RETURN(NamedView now, NamedView::Load(lake.base()));
  unmerge.emplace(&request, &merge, std::move(before), std::move(merged), std::move(now));
  VARVE_ASSIGN_OR_RETURN(UnmergeReport report, unmerge->Stage(&lake));
  if (request.dry_run || report.objects.empty()) return report;
  if (report.has_conflicts()) return UnmergeConflicts(request, report);
  lake.AddAuditEntry(std::string(request.rows_only ? kUnmergeRowsAction : kUnmergeAction),
                     request.branch, merge.first, merge.last);
  const std::string message =
      StrCat("undid ", request.rows_only ? "rows of " : "", "the merge of branch '", request.branch,
             "' (snapshots ", merge.first, " to ", merge.last, ")");
  VARVE_RETURN_IF_ERROR(lake.UploadFiles());
  VARVE_FAILPOINT("unmerge/reverted");
  if (commits) VARVE_RETURN_IF_ERROR(lake.Commit({.message = message}).status());
  return report;
}

}  // namespace

bool UnmergeReport::has_conflicts() const {
  return std::ranges::any_of(objects, [](const Object& one) { return !one.conflict.empty(); });
}

absl::StatusOr<UnmergeReport> UndoMerge(Catalog* main, const UnmergeRequest& request) {
  UnmergeReport report;
  const auto attempt = [&](bool commits) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(report, TryUnmerge(main, request, commits));
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(request.dry_run ? attempt(/*commits=*/false)
                                        : CommitInShortTurn(*main, request.rows, attempt));
  return report;
}

}  // namespace varve
