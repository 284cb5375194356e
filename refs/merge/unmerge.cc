#include "refs/merge/unmerge.h"

#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/time/clock.h"
#include "base/failpoint.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/audit.h"
#include "catalog/changes_made.h"
#include "catalog/commit_view.h"
#include "catalog/snapshot_counters.h"
#include "lake/commit_pipeline.h"
#include "lake/retract/merge_action.h"
#include "lake/transaction.h"
#include "refs/merge/merge.h"
#include "refs/merge/merged_rows.h"
#include "refs/merge/object_changes.h"
#include "refs/merge/object_definition.h"
#include "relations/ownership.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

constexpr std::string_view kRestoreAction = "restore";
constexpr std::string_view kDropAction = "drop";
constexpr std::string_view kRevertAction = "revert rows";

// What a range of snapshots has listed in changes_made.
struct ListedChanges {
  std::map<int64_t, Acts> acts;
  std::set<std::string> messages;
  bool is_complete = true;  // none has expired

  bool MayHaveDone(Act act, int64_t table) const {
    const auto found = acts.find(table);
    return !is_complete || (found != acts.end() && found->second.contains(act));
  }
  bool MayChangeRowsOf(int64_t table) const {
    return MayHaveDone(Act::kInsert, table) || MayHaveDone(Act::kDelete, table);
  }
};

// The commit message of an undo, by which a later call knows of it.
std::string UndoMessage(std::string_view part, std::string_view branch, SnapshotId first,
                        SnapshotId last) {
  return StrCat("undid ", part, "the merge of branch '", branch, "' (snapshots ", first, " to ",
                last, ")");
}

absl::StatusOr<ListedChanges> ReadListedChanges(const ReadView& view, SnapshotId first,
                                                SnapshotId last) {
  ListedChanges listed;
  const CommitView lake(view.state());
  for (SnapshotId id = first; id <= last; ++id) {
    bool is_there = false;
    VARVE_RETURN_IF_ERROR(lake.ForEachRow(
        CommitView::Side::kBefore, kSnapshotChanges, {static_cast<int64_t>(id)}, VersionSet::kLive,
        [&](const VisitedRow& row) -> absl::Status {
          is_there = true;
          VARVE_ASSIGN_OR_RETURN(const Footprint made,
                                 Footprint::FromChangesMade(row.Text("changes_made")));
          for (auto& [object, acts] : ActsOf(made)) listed.acts[object].merge(acts);
          if (row.Text("commit_message").starts_with("undid ")) {
            listed.messages.emplace(row.Text("commit_message"));
          }
          return absl::OkStatus();
        }));
    listed.is_complete &= is_there;
  }
  return listed;
}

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
  Unmerge(Catalog* main, const UnmergeRequest* request, const AuditEntry& merge)
      : main_(*main),
        request_(*request),
        report_{.first_snapshot = merge.first_snapshot.value_or(0),
                .last_snapshot = merge.last_snapshot.value_or(0)},
        now_(main->Written()) {}

  absl::Status Plan() {
    VARVE_RETURN_IF_ERROR(main_.WaitForPublication(now_));
    VARVE_ASSIGN_OR_RETURN(before_, ViewAt(report_.first_snapshot - 1));
    VARVE_ASSIGN_OR_RETURN(merged_, ViewAt(report_.last_snapshot));
    VARVE_ASSIGN_OR_RETURN(of_merge_,
                           ReadListedChanges(now_, report_.first_snapshot, report_.last_snapshot));
    VARVE_ASSIGN_OR_RETURN(
        later_, ReadListedChanges(now_, report_.last_snapshot + 1, now_.last_snapshot()));
    VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> objects, FindObjects());
    for (const int64_t id : objects) VARVE_RETURN_IF_ERROR(PlanObject(id));
    // Drops come first, since they free the names of replaced objects.
    std::ranges::stable_sort(steps_, {}, [](const Step& step) { return !step.drops; });
    std::ranges::stable_sort(report_.objects, {}, &UnmergeReport::Object::name);
    if (report_.has_conflicts() || steps_.empty()) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(Transaction trial, BeginTransaction(&main_));
    Step blocked;
    absl::Status status = StageSteps(&trial, &blocked);
    // A name has been taken since, or a schema is not empty.
    if (absl::IsAlreadyExists(status) || (absl::IsFailedPrecondition(status) && blocked.drops)) {
      std::ranges::find(report_.objects, blocked.id, &UnmergeReport::Object::id)->conflict =
          MessageOf(std::exchange(status, absl::OkStatus()));
    }
    return status;
  }

  absl::Status Commit() {
    if (!reverted_.empty()) VARVE_RETURN_IF_ERROR(CommitRevertedRows());
    VARVE_FAILPOINT("unmerge/reverted");
    if (steps_.empty()) return absl::OkStatus();
    const SnapshotId planned = now_.last_snapshot() + (reverted_.empty() ? 0 : 1);
    VARVE_ASSIGN_OR_RETURN(Transaction transaction, BeginTransaction(&main_));
    if (transaction.base().last_snapshot() != planned) return LakeHasChanged();
    Step blocked;
    VARVE_RETURN_IF_ERROR(StageSteps(&transaction, &blocked));
    return transaction.Commit({.message = Message(request_.rows_only ? "rows of " : "")}).status();
  }

  const UnmergeReport& report() const { return report_; }

 private:
  struct Step {
    RelationId relation = 0;
    int64_t id = 0;
    bool drops = false;
  };

  static absl::Status LakeHasChanged() { return absl::AbortedError("the lake has changed"); }

  std::string Message(std::string_view part) const {
    return UndoMessage(part, request_.branch, report_.first_snapshot, report_.last_snapshot);
  }

  absl::StatusOr<ReadView> ViewAt(SnapshotId snapshot) const {
    absl::StatusOr<ReadView> view = main_.At(snapshot);
    if (view.ok()) return view;
    return absl::FailedPreconditionError(StrCat("cannot undo the merge of branch '",
                                                request_.branch, "': ", MessageOf(view.status())));
  }

  // Those that the merge may have changed.
  absl::StatusOr<std::set<int64_t>> FindObjects() const {
    std::set<int64_t> objects;
    for (const auto& [id, acts] : of_merge_.acts) objects.insert(id);
    const auto is_of_merge = [&](SnapshotId id) {
      return id >= report_.first_snapshot && id <= report_.last_snapshot;
    };
    for (const ObjectColumns& of : ObjectRelations()) {
      VARVE_RETURN_IF_ERROR(CommitView(now_.state())
                                .ForEachRow(CommitView::Side::kBefore, of.relation, {},
                                            VersionSet::kBoth, [&](const VisitedRow& row) {
                                              if (!of_merge_.is_complete ||
                                                  is_of_merge(row.begin()) ||
                                                  is_of_merge(row.end())) {
                                                objects.insert(row.Key(0));
                                              }
                                              return absl::OkStatus();
                                            }));
    }
    return objects;
  }

  // From the merge's last snapshot to `other`.
  absl::StatusOr<RowMergeResult> MergeRows(int64_t table, SnapshotId other,
                                           bool only_counts) const {
    if (request_.rows == nullptr) return RowMergeResult{.conflict = "its rows have changed since"};
    VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters,
                           ReadCounters(now_.state(), std::min(other, report_.last_snapshot)));
    absl::StatusOr<RowMergeResult> rows =
        request_.rows->Merge({.side = now_,
                              .table = table,
                              .base = report_.last_snapshot,
                              .first_new_file = counters.next_file_id,
                              .net_at = other,
                              .step = now_.last_snapshot() + 1,
                              .only_counts = only_counts,
                              .skips_if_unchanged = true,
                              .target = now_,
                              .row_ids = {.first = std::numeric_limits<int64_t>::max()}});
    if (!absl::IsFailedPrecondition(rows.status())) return rows;
    return RowMergeResult{.conflict =
                              StrCat("its rows have changed since, and cannot be compared: ",
                                     MessageOf(rows.status()))};
  }

  absl::Status PlanObject(int64_t id) {
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition before, ReadDefinition(*before_, id));
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition merged, ReadDefinition(*merged_, id));
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition now, ReadDefinition(now_, id));
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> naming, LastNaming(now_, id));
    if (!naming.has_value() || later_.messages.contains(Message(""))) return absl::OkStatus();
    const bool is_table = naming->relation == kTable && now.exists();
    const bool has_later_rows = is_table && later_.MayChangeRowsOf(id);
    const bool keeps_definition = before == merged || request_.rows_only;
    UnmergeReport::Object object{.kind = BuiltinRelationById(naming->relation)->short_name(),
                                 .action = before.exists() ? kRestoreAction : kDropAction,
                                 .id = id};
    VARVE_ASSIGN_OR_RETURN(object.name, PathOfNaming(now_, *naming));
    if (naming->relation == kTable && before.exists() && !merged.exists()) {
      dropped_tables_.insert(object.name);
    }
    if (keeps_definition ? !is_table || !merged.exists() || !of_merge_.MayChangeRowsOf(id)
                         : !before.exists() && !now.exists()) {
      return absl::OkStatus();
    }
    const bool can_restore = !has_later_rows && now == merged && before == merged;
    if (keeps_definition && !before.exists() && dropped_tables_.contains(object.name)) {
      object.conflict = "the merge has replaced it, so its rows come back only without --rows-only";
    } else if (keeps_definition && (!can_restore || of_merge_.MayHaveDone(Act::kDelete, id))) {
      // DuckDB's table_changes lists the deleted rows of a restored file as inserted.
      if (later_.messages.contains(Message("rows of "))) return absl::OkStatus();
      VARVE_ASSIGN_OR_RETURN(RowMergeResult rows, MergeRows(id, report_.first_snapshot - 1, false));
      if (rows.conflict.empty() && rows.is_unchanged()) return absl::OkStatus();
      if (MayBreakNotNull(before, now, rows)) {
        rows.conflict = "rows with NULLs would come back, and NOT NULL has been set since";
      }
      if (rows.conflict.empty() || !can_restore) {
        object.action = kRevertAction;
        object.conflict = rows.conflict;
        reverted_[id] = std::move(rows);
      }
    } else if (now != merged || (naming->relation == kSchema && before.exists() && now.exists())) {
      object.conflict = "its definition has changed since";
    } else if (has_later_rows) {
      VARVE_ASSIGN_OR_RETURN(const RowMergeResult rows, MergeRows(id, now_.last_snapshot(), true));
      object.conflict =
          !rows.conflict.empty() || rows.is_unchanged()
              ? rows.conflict
              : "the merge has created or altered it, and its rows have changed since";
    }
    if (object.action != kRevertAction) {
      steps_.push_back({.relation = naming->relation, .id = id, .drops = !before.exists()});
    }
    report_.objects.push_back(std::move(object));
    return absl::OkStatus();
  }

  absl::Status StageStep(const Step& step, Transaction* lake) const {
    const SnapshotId to = report_.first_snapshot - 1;
    const int64_t id = step.id;
    switch (step.relation) {
      case kSchema: return step.drops ? lake->DropSchema(id) : lake->RestoreSchema(id, to);
      case kView: return step.drops ? lake->DropView(id) : lake->RestoreView(id, to);
      case kMacro: return step.drops ? lake->DropMacro(id) : lake->RestoreMacro(id, to);
      default: return step.drops ? lake->DropTable(id) : lake->RestoreTable(id, to);
    }
  }

  // One step may free the name or the schema that another needs. `blocked` is the one that fails.
  absl::Status StageSteps(Transaction* lake, Step* blocked) const {
    for (std::vector<Step> left = steps_; !left.empty();) {
      absl::Status failure;
      size_t done = std::erase_if(left, [&](const Step& step) {
        const absl::Status status = StageStep(step, lake);
        if (failure.ok()) *blocked = step;
        failure.Update(status);
        return status.ok();
      });
      if (done == 0) done = RestoreSwapped(&left, lake);
      if (done == 0) return failure;
    }
    return absl::OkStatus();
  }

  // Of objects that have swapped their names, none can be restored first. Returns their number.
  size_t RestoreSwapped(std::vector<Step>* steps, Transaction* lake) const {
    const auto may_be_swapped = [](const Step& step) {
      return !step.drops && step.relation != kSchema;
    };
    std::vector<std::pair<RelationId, int64_t>> objects;
    for (const Step& step : *steps) {
      if (may_be_swapped(step)) objects.emplace_back(step.relation, step.id);
    }
    if (objects.size() < 2 || !lake->RestoreTogether(objects, report_.first_snapshot - 1).ok()) {
      return 0;
    }
    return std::erase_if(*steps, may_be_swapped);
  }

  absl::Status CommitRevertedRows() {
    RowTransaction rows(&main_, RowTransaction::Base::kWritten);
    if (rows.base().csn() != now_.csn()) return LakeHasChanged();
    VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters,
                           ReadCounters(now_.state(), now_.last_snapshot()));
    int64_t next_file_id = counters.next_file_id;
    std::vector<Action> actions;
    for (const auto& [table, merged] : reverted_) {
      VARVE_RETURN_IF_ERROR(request_.rows->Upload(merged));
      VARVE_RETURN_IF_ERROR(StageMergedRows(table, merged, IdShifts(), &next_file_id, &rows));
      for (const auto& [snapshot, operations] : merged.operations) {
        for (const Operation operation : operations) {
          actions.push_back({.operation = operation, .id = table});
        }
      }
    }
    VARVE_RETURN_IF_ERROR(InsertNextSnapshot(
        {.next_file_id = next_file_id,
         .changes_made = WriteChangesMade(actions),
         .message = Message(steps_.empty() && !request_.rows_only ? "" : "rows of ")},
        &rows));
    const AuditEntry entry{.time = absl::Now(),
                           .actor = ThisActor(),
                           .action = "unmerge",
                           .object = request_.branch,
                           .first_snapshot = report_.first_snapshot,
                           .last_snapshot = report_.last_snapshot};
    VARVE_RETURN_IF_ERROR(RunCommitPipeline(main_,
                                            {.origin = CommitOrigin::kMerge,
                                             .guard = request_.guard,
                                             .stage_server_rows = absl::OkStatus,
                                             .audit = [&] { return std::vector{entry}; }},
                                            &rows));
    rows.AddCommitStep([&](varve::Commit& /*commit*/) {
      for (const auto& [table, merged] : reverted_) request_.rows->Keep(merged);
      return absl::OkStatus();
    });
    const absl::Status status = rows.Commit().status();
    return absl::IsAlreadyExists(status) ? LakeHasChanged() : status;
  }

  Catalog& main_;
  const UnmergeRequest& request_;
  UnmergeReport report_;
  const ReadView now_;
  std::optional<ReadView> before_;
  std::optional<ReadView> merged_;
  ListedChanges of_merge_;
  ListedChanges later_;
  std::set<std::string> dropped_tables_;  // by the merge; their ids precede their successors'
  std::vector<Step> steps_;
  std::map<int64_t, RowMergeResult> reverted_;  // by table
};

absl::StatusOr<AuditEntry> FindLastMerge(const Catalog& main, const std::string& branch) {
  std::optional<AuditEntry> last;
  VARVE_RETURN_IF_ERROR(ReadAudit(*main.LatestState(), [&](const AuditEntry& entry) {
    if (entry.action == kMergeAction && entry.object == branch) last = entry;
    return absl::OkStatus();
  }));
  if (!last.has_value()) {
    return absl::NotFoundError(StrCat("no branch '", branch, "' was merged; see 'varve audit'"));
  }
  if (last->first_snapshot.has_value()) return *std::move(last);
  return absl::FailedPreconditionError(StrCat("the last merge of branch '", branch,
                                              "' had no snapshots, and options have no history"));
}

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

}  // namespace

bool UnmergeReport::has_conflicts() const {
  return std::ranges::any_of(objects, [](const Object& one) { return !one.conflict.empty(); });
}

absl::StatusOr<bool> WasMergeUndone(const ReadView& main, std::string_view branch, SnapshotId first,
                                    SnapshotId last) {
  VARVE_ASSIGN_OR_RETURN(const ListedChanges later,
                         ReadListedChanges(main, last + 1, main.last_snapshot()));
  return later.messages.contains(UndoMessage("", branch, first, last)) ||
         later.messages.contains(UndoMessage("rows of ", branch, first, last));
}

absl::StatusOr<UnmergeReport> UndoMerge(Catalog* main, const UnmergeRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const AuditEntry merge, FindLastMerge(*main, request.branch));
  // The first plan fetches the files while others commit.
  CommitTurn::Token turn;
  for (int attempt = 0; attempt < kMergeAttempts; ++attempt) {
    Unmerge unmerge(main, &request, merge);
    VARVE_RETURN_IF_ERROR(unmerge.Plan());
    if (request.dry_run) return unmerge.report();
    if (unmerge.report().has_conflicts()) return UnmergeConflicts(request, unmerge.report());
    if (turn == nullptr) {
      turn = TakeTurnForRows(*main);
      continue;
    }
    const absl::Status status = unmerge.Commit();
    if (status.ok()) return unmerge.report();
    if (!absl::IsAborted(status)) return status;
  }
  return absl::AbortedError(StrCat("main changed during ", kMergeAttempts, " attempts; try again"));
}

}  // namespace varve
