#include "iceberg/history_extension.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "catalog/retained.h"
#include "catalog/retraction_notes.h"
#include "iceberg/data_files.h"
#include "iceberg/inlined_files.h"
#include "iceberg/refusal.h"
#include "relations/row_reader.h"

namespace varve::iceberg {
namespace {

constexpr size_t kMostStepsOfLoad = 100;
// For copies that only a past snapshot needs.
constexpr int64_t kBudgetOfPast = int64_t{64} << 20;

// Whether the snapshot lists nothing for the table but that its rows have moved.
absl::StatusOr<bool> OnlyMovesRows(const TableLoad& load, SnapshotId snapshot) {
  std::string listed;
  VARVE_RETURN_IF_ERROR(ForEachRow(load.view, kSnapshotChanges, {"changes_made"},
                                   {.key_prefix = {Datum::Int64(static_cast<int64_t>(snapshot))}},
                                   [&](const RowReader& row) { listed = row.Text(0); }));
  std::vector<Action> actions = ParseChangesMade(listed).value_or(std::vector<Action>());
  std::erase_if(actions, [&](const Action& action) { return action.id != load.table; });
  return !actions.empty() && std::ranges::all_of(actions, [](const Action& action) {
    using enum Operation;
    return action.operation == kFlushInlined || action.operation == kMergeAdjacent ||
           action.operation == kRewriteDelete || action.operation == kCompactTable;
  });
}

class HistoryExtension {
 public:
  HistoryExtension(const TableLoad* load, const ExtensionLimits* limits, TableHistory* history)
      : load_(*load), limits_(*limits), history_(*history), head_(load->view.snapshot()) {}

  absl::Status Run() {
    VARVE_RETURN_IF_ERROR(Read());
    const SnapshotId start = from();
    VARVE_ASSIGN_OR_RETURN(const std::set<SnapshotId> steps, ChooseSteps());
    for (const SnapshotId to : steps) {
      // A replace needs a number that no change of the table has.
      const bool is_free = !history_.empty() && to - 1 > history_.record().last_lake_snapshot() &&
                           to - 1 > from() && EventsUpTo(to - 1).count == 0 && IsShowable(to - 1);
      if (!has_goal_ && is_free) VARVE_RETURN_IF_ERROR(TryStep(to - 1));
      VARVE_RETURN_IF_ERROR(to == head_ ? Step(to) : TryStep(to));
    }
    if (!has_goal_ || EventsUpTo(head_).count > 0) VARVE_RETURN_IF_ERROR(Step(head_));
    VARVE_RETURN_IF_ERROR(AccountForRowIds(start));
    history_.Reach(head_);
    return limits_.has_corrected_statistics ? RenewMetrics() : absl::OkStatus();
  }

 private:
  struct Events : TableEvents {
    int count = 0;  // of snapshots
  };

  SnapshotId from() const { return history_.empty() ? 0 : history_.stored().lake_snapshot(); }

  absl::Status Read() {
    VARVE_ASSIGN_OR_RETURN(schemas_, TableSchemas::Read(load_.view, load_.table));
    VARVE_ASSIGN_OR_RETURN(const TableSchema latest, schemas_.At(head_));
    latest_form_ = latest.form;
    std::string place =
        StrCat(load_.folder.path(), "\n",
               load_.directories.Resolve(load_.table, "", /*is_relative=*/true).value_or(""));
    if (history_.stored().place() != place || from() > head_) history_.Restart(std::move(place));
    VARVE_ASSIGN_OR_RETURN(const std::optional<SnapshotId> retracted,
                           FirstRetracted(*load_.view.state(), load_.table, from()));
    has_same_past_ = retracted.value_or(kNoEnd) > from();
    if (!has_same_past_) history_.RemoveFrom(*retracted);

    const int64_t first_new = history_.empty() ? 0 : history_.stored().next_file_id();
    if (limits_.has_only_new_files && has_same_past_ && latest.since <= from() &&
        latest.form == history_.stored().form()) {
      first_file_ = first_new;
    }
    // A ref of the past may have inherited delete files with snapshots that it reaches later.
    const int64_t first_unread =
        load_.view.state()->ref == nullptr && has_same_past_ ? first_new : 0;
    VARVE_ASSIGN_OR_RETURN(DataFiles files, DataFiles::Read(&load_, first_file_, first_unread,
                                                            history_.mutable_specs()));
    files_.emplace(std::move(files));
    history_.NoteFiles(files_->next_id(), files_->FirstBeginFrom(first_new));
    VARVE_ASSIGN_OR_RETURN(inlined_, ReadInlinedRows(load_.view, load_.table));
    for (const SnapshotId change : schemas_.changes()) events_[change].alters = true;
    for (const InlinedRows& rows : inlined_)
      VARVE_RETURN_IF_ERROR(AddInlinedEvents(load_.view, rows, &events_));
    SnapshotId since = from();
    if (history_.empty()) {  // the catalog alone tells which delete files are too old to matter
      VARVE_RETURN_IF_ERROR(files_->AddEvents(kNoEnd, &events_));
      VARVE_ASSIGN_OR_RETURN(const std::set<SnapshotId> steps, ChooseSteps());
      since = steps.empty() ? head_ : *steps.begin();
    }
    return files_->AddEvents(since, &events_);
  }

  bool IsShowable(SnapshotId snapshot) const {
    return !files_->IsSpanned(snapshot) && CheckReadable(*load_.view.state(), snapshot, now_).ok();
  }

  // For each of the last changes, the first retained snapshot that shows it.
  absl::StatusOr<std::set<SnapshotId>> ChooseSteps() const {
    const size_t most = history_.empty() ? limits_.most_first_snapshots : kMostStepsOfLoad;
    const SnapshotId done = std::max(from(), history_.record().last_lake_snapshot());
    std::set<SnapshotId> steps;
    for (auto change = std::make_reverse_iterator(events_.upper_bound(head_));
         change != events_.rend() && change->first > done && steps.size() < most; ++change) {
      VARVE_ASSIGN_OR_RETURN(const NearestSnapshots near,
                             NearestRetained(*load_.view.state(), change->first, now_));
      const SnapshotId step = std::min(near.above.value_or(head_), head_);
      if (!files_->IsSpanned(step)) steps.insert(step);
      if (!near.below.has_value()) break;
    }
    return steps;
  }

  Events EventsUpTo(SnapshotId to) const {
    Events all;
    for (auto one = events_.upper_bound(from()); one != events_.end() && one->first <= to; ++one) {
      all.begins_rows |= one->second.begins_rows;
      all.ends_rows |= one->second.ends_rows;
      all.alters |= one->second.alters;
      ++all.count;
    }
    return all;
  }

  // Leaves out of `budget` what the other entries take.
  ServedEntries FindServed(int64_t* budget) const {
    std::vector<EntryRef> compared;
    for (const Manifest& manifest : history_.manifests()) {
      for (const EntryRef& entry : *manifest.entries) {
        if (first_file_ == 0 || (entry->has_data_file_id() ? entry->data_file_id() >= first_file_
                                                           : entry->kind() != Entry::DELETES)) {
          compared.push_back(entry);
        } else {
          *budget -= std::min(*budget, entry->source_bytes());
        }
      }
    }
    return {std::move(compared), has_same_past_};
  }

  // A later step takes over the changes of one that is refused.
  absl::Status TryStep(SnapshotId to) {
    const absl::Status status = Step(to);
    return IsRefusal(status) ? absl::OkStatus() : status;
  }

  absl::Status Step(SnapshotId to) {
    VARVE_ASSIGN_OR_RETURN(const TableSchema schema, schemas_.At(to));
    if (!history_.Admits(schema)) history_.Restart(history_.stored().place());
    const bool is_lasting = schema.form == latest_form_ ||
                            (!history_.empty() && schema.form == history_.stored().form());
    int64_t budget =
        is_lasting ? limits_.copy_budget : std::min(limits_.copy_budget, kBudgetOfPast);
    const ServedEntries served = FindServed(&budget);
    TableStep step{
        .from = from(), .to = to, .schema = schema, .served = served, .copy_budget = budget};
    VARVE_RETURN_IF_ERROR(files_->AddTo(&step));
    for (const InlinedRows& rows : inlined_)
      VARVE_RETURN_IF_ERROR(AddInlinedRows(load_, rows, &step));
    const Events events = EventsUpTo(to);
    TableHistory::Addition addition{.lake_snapshot = to,
                                    .change = served.ChangeTo(step.goal),
                                    .follows_gap = !has_same_past_ || events.count > 1 ||
                                                   (events.count > 0 && files_->IsSpanned(from()))};
    VARVE_RETURN_IF_ERROR(Classify(events, &step, &addition));
    if (history_.empty() || addition.breaks_ancestry || !addition.change.empty() || events.alters) {
      VARVE_RETURN_IF_ERROR(history_.Add(load_, schema, addition));
    }
    has_broken_ancestry_ |= addition.breaks_ancestry;
    for (const EntryRef& entry : addition.change.added) {
      if (addition.operation != "replace" && entry->kind() != Entry::DELETES)
        new_rows_ += entry->rows();
    }
    history_.Reach(to);
    has_goal_ = !addition.has_replaced_files;
    has_same_past_ = true;
    return has_goal_ ? absl::OkStatus() : Step(to);
  }

  absl::StatusOr<bool> HasExpiredSnapshots(SnapshotId first, SnapshotId last) const {
    VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots retained,
                           FindRetained(*load_.view.state(), {}, now_));
    return last > first + 1 &&
           std::ranges::none_of(retained.runs(), [&](const SnapshotInterval& run) {
             return run.begin <= first && last < run.end;
           });
  }

  // Rows that only expired snapshots had leave no trace but the ids that they have taken.
  absl::Status AccountForRowIds(SnapshotId start) {
    int64_t next_id = 0;
    VARVE_RETURN_IF_ERROR(ForEachRow(load_.view, kTableStats, {"next_row_id"},
                                     {.key_prefix = {Datum::Int64(load_.table)}},
                                     [&](const RowReader& row) { next_id = row.Int(0); }));
    const bool lacks_rows = history_.stored().has_next_row_id() && !has_broken_ancestry_ &&
                            next_id - new_rows_ > history_.stored().next_row_id();
    history_.NoteNextRowId(next_id);
    if (!lacks_rows) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const bool has_expired, HasExpiredSnapshots(start, head_));
    if (!has_expired) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const TableSchema schema, schemas_.At(head_));
    return history_.Add(
        load_, schema, {.lake_snapshot = head_, .operation = "overwrite", .breaks_ancestry = true});
  }

  absl::Status RenewMetrics() {
    VARVE_ASSIGN_OR_RETURN(const TableSchema schema, schemas_.At(head_));
    TableHistory::Addition addition{.lake_snapshot = head_, .operation = "replace"};
    VARVE_ASSIGN_OR_RETURN(addition.stale_manifests,
                           FindStaleManifests(load_, schema, history_.manifests()));
    return addition.stale_manifests.empty() ? absl::OkStatus()
                                            : history_.Add(load_, schema, addition);
  }

  // Makes the change an append if it can be one, even if the lake has other files for earlier rows.
  absl::Status Classify(const Events& events, TableStep* step, TableHistory::Addition* addition) {
    const auto adds = [&](bool deletes) {
      return std::ranges::any_of(addition->change.added, [&](const EntryRef& entry) {
        return (entry->kind() == Entry::DELETES) == deletes;
      });
    };
    if (history_.empty()) {
      addition->operation = adds(/*deletes=*/true) ? "overwrite" : "append";
      return absl::OkStatus();
    }
    const int64_t growth = CountLiveRows(step->goal) - CountLiveRows(step->served.entries());
    const bool has_same_form = step->schema.form == history_.stored().form();
    if (has_same_past_ && events.begins_rows && !events.ends_rows && has_same_form) {
      VARVE_RETURN_IF_ERROR(files_->AddMergedAppends(step));
      if (CountLiveRows(step->appended) == growth) {
        addition->has_replaced_files = !addition->change.removed.empty() ||
                                       addition->change.added.size() != step->appended.size() ||
                                       files_->IsSpanned(step->from);
        addition->operation = "append";
        addition->change = {.added = step->appended};
        return absl::OkStatus();
      }
    }
    bool keeps_rows = !events.begins_rows && !events.ends_rows;
    if (!keeps_rows && !addition->follows_gap) {
      VARVE_ASSIGN_OR_RETURN(keeps_rows, OnlyMovesRows(load_, step->to));
    }
    if (keeps_rows && has_same_past_ && growth == 0) {
      addition->operation = addition->change.empty() ? "append" : "replace";
      return absl::OkStatus();
    }
    addition->operation =
        has_same_past_ && growth < 0 && !adds(/*deletes=*/false) ? "delete" : "overwrite";
    // Expiry may have erased all that showed an earlier append or delete.
    VARVE_ASSIGN_OR_RETURN(const bool has_expired, HasExpiredSnapshots(step->from, step->to));
    addition->follows_gap |= has_expired;
    const bool is_one_update = !addition->follows_gap && events.ends_rows;
    addition->breaks_ancestry = !has_same_past_ || (events.begins_rows && !is_one_update);
    return absl::OkStatus();
  }

  const TableLoad& load_;
  const ExtensionLimits& limits_;
  TableHistory& history_;
  const SnapshotId head_;
  const absl::Time now_ = absl::Now();
  TableSchemas schemas_;
  uint64_t latest_form_ = 0;
  int64_t first_file_ = 0;  // data files with lower ids are served, and not compared
  std::optional<DataFiles> files_;
  std::vector<InlinedRows> inlined_;
  EventsBySnapshot events_;
  bool has_same_past_ = true;  // no retraction has changed the rows of the last snapshot
  bool has_goal_ = false;      // the last snapshot is known to have the files that the catalog has
  // Of the steps of this load.
  int64_t new_rows_ = 0;
  bool has_broken_ancestry_ = false;
};

}  // namespace

absl::Status ExtendHistory(const TableLoad& load, const ExtensionLimits& limits,
                           TableHistory* history) {
  return HistoryExtension(&load, &limits, history).Run();
}

}  // namespace varve::iceberg
