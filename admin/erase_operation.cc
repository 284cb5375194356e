// Removes a table's deleted values from everything that the lake stores (docs/erasure.md).
//
// Each step is a commit or a deletion of its own, and can be repeated. So an interrupted erasure is
// simply run again.

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "admin/call.h"
#include "admin/erased_table.h"
#include "admin/remaining_copies.h"
#include "admin/stop_flag.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/audit.h"
#include "catalog/commit_queue.h"
#include "catalog/commit_view.h"
#include "catalog/replacements.h"
#include "catalog/retained.h"
#include "catalog/snapshot_counters.h"
#include "catalog/upkeep/compaction.h"
#include "catalog/upkeep/excise.h"
#include "catalog/upkeep/flush.h"
#include "iceberg/sweep.h"
#include "lake/files/lake_storage.h"
#include "lake/files/ownership.h"
#include "lake/retract/commits_in_doubt.h"
#include "maintenance/client/footers.h"
#include "maintenance/file_deletion.h"
#include "maintenance/fold_runner.h"
#include "maintenance/job_folder.h"
#include "maintenance/narrowed_bounds.h"
#include "maintenance/table_residue.h"
#include "refs/branch_doubts.h"

namespace varve::admin {
namespace {

constexpr absl::Duration kWaitForReaders = absl::Seconds(5);  // that are there by chance
constexpr absl::Duration kWaitForRetries = absl::Milliseconds(500);
constexpr absl::Duration kWaitForOutcomes = absl::Seconds(15);  // a flush is in doubt for ten
// A job of inlined rows takes a limited number, and a writer may replace an input.
constexpr int kMostPasses = 8;

// What the tables hold, and the jobs that would remove it.
struct Survey {
  std::vector<TableHealth> plans;
  std::vector<FileInQueue> files;  // as if they were scheduled now
  uint64_t data_files = 0;
  uint64_t inlined_rows = 0;
  RetainedSnapshots showing_lost_values;
  RetainedSnapshots retained;
};

// Whether a snapshot that showed lost values has expired in between.
bool HasReleasedValues(const Survey& earlier, const Survey& later) {
  for (const SnapshotInterval& showing : earlier.showing_lost_values.runs()) {
    for (const SnapshotInterval& retained : earlier.retained.runs()) {
      const SnapshotId begin = std::max(showing.begin, retained.begin);
      const SnapshotId end = std::min(showing.end, retained.end);
      const auto covers = [&](const SnapshotInterval& run) {
        return run.begin <= begin && end <= run.end;
      };
      if (begin < end && std::ranges::none_of(later.retained.runs(), covers)) return true;
    }
  }
  return false;
}

class Erasure {
 public:
  Erasure(const Call* call, const Context* context, Catalog* catalog, ErasedTable table)
      : call_(*call), context_(*context), catalog_(*catalog), table_(std::move(table)) {}

  absl::StatusOr<Report> Preview() && {
    VARVE_ASSIGN_OR_RETURN(const SnapshotId wanted, ChooseHorizon());
    VARVE_ASSIGN_OR_RETURN(const GcPlan expiry, PlanGc(catalog_, {.retain_from = wanted}));
    VARVE_ASSIGN_OR_RETURN(Survey survey, TakeSurvey(expiry.floor));
    VARVE_ASSIGN_OR_RETURN(const std::vector<FileInQueue> expired, FindExpiredFiles(expiry.floor));
    survey.files.insert(survey.files.end(), expired.begin(), expired.end());
    constexpr std::string_view kOutcome = "to erase";
    Add(kOutcome, "snapshots of the lake", expiry.given_up.size());
    Add(kOutcome, "data files", survey.data_files, "they are written again");
    Add(kOutcome, "inlined rows", survey.inlined_rows,
        "they move to files; that fails if Parquet would change a value");
    Add(kOutcome, "expired catalog rows of the lake",
        TotalRows(expiry.already.rows) + TotalRows(expiry.becoming.rows));
    VARVE_ASSIGN_OR_RETURN(const auto queue,
                           ReadDeletionQueue(*catalog_.LatestState(), table_.directories));
    Add(kOutcome, "scheduled files",
        expired.size() + std::ranges::count_if(queue, [&](const QueuedFile& file) {
          return table_.Owns(file.path);
        }));
    AddRow(kOutcome, "bounds, derived files and empty folders", std::nullopt, "");
    AddRow(kOutcome, "the change feed of the lake", std::nullopt,
           "no earlier commit could be retracted");
    for (const TableHealth& plan : survey.plans) {
      if (!plan.skipped.empty()) AddRow("kept", "data files", std::nullopt, plan.skipped);
    }
    VARVE_RETURN_IF_ERROR(AddRemainingCopies(survey, expiry.floor));
    return std::move(report_);
  }

  absl::StatusOr<Report> Run() && {
    VARVE_RETURN_IF_ERROR(CheckNeedsNoRepair(catalog_, "erase"));
    VARVE_ASSIGN_OR_RETURN(const MaintenanceJournal::Run round, BeginRound(&catalog_, request_));
    for (const auto step :
         {&Erasure::WriteRecord, &Erasure::Expire, &Erasure::Rewrite, &Erasure::ExciseRows,
          &Erasure::Narrow, &Erasure::DeleteFiles, &Erasure::ClearFolders, &Erasure::ForgetHistory,
          &Erasure::CompactCatalog}) {
      if (context_.is_cancelled()) {
        return absl::CancelledError("the erasure was canceled; run it again to finish it");
      }
      VARVE_RETURN_IF_ERROR((this->*step)());
    }
    const SnapshotId horizon = catalog_.LatestState()->retain_from;
    VARVE_ASSIGN_OR_RETURN(Survey left, TakeSurvey(horizon));
    left.files.clear();
    if (HasReleasedValues(before_rewrite_, left)) {
      AddRow("kept", "rows of snapshots that expired during the erasure", std::nullopt,
             "it is run again");
    }
    VARVE_RETURN_IF_ERROR(AddRemainingCopies(left, horizon));
    if (!KeepsCopies()) {
      VARVE_RETURN_IF_ERROR(catalog_.Commit({.prepare = [&](Commit& commit) {
        table_.DeleteRecord(&commit);
        return absl::OkStatus();
      }}));
    }
    return std::move(report_);
  }

 private:
  void AddRow(std::string_view outcome, std::string_view place, std::optional<uint64_t> count,
              std::string_view detail) {
    report_.rows.push_back({std::string(outcome), std::string(place),
                            count.has_value() ? StrCat(*count) : "", std::string(detail)});
  }
  void Add(std::string_view outcome, std::string_view place, uint64_t count,
           std::string_view detail = "") {
    if (count > 0) AddRow(outcome, place, count, detail);
  }

  bool KeepsCopies() const {
    return std::ranges::any_of(
        report_.rows, [](const auto& row) { return row[0] == "kept" || row[0] == "failed"; });
  }

  std::vector<int64_t> TableIds() const {
    std::vector<int64_t> ids;
    ids.reserve(table_.tables.size());
    for (const TableName& table : table_.tables) ids.push_back(table.id);
    return ids;
  }

  absl::StatusOr<int64_t> NextFileId() const {
    const std::shared_ptr<const CatalogState> state = catalog_.LatestState();
    VARVE_ASSIGN_OR_RETURN(const auto counters, ReadCounters(state, state->last_snapshot));
    return counters.next_file_id;
  }

  // Returns whether `holds` has come true.
  bool WaitUntil(absl::Duration longest, absl::FunctionRef<bool()> holds) const {
    constexpr absl::Duration kPause = absl::Milliseconds(20);
    const absl::Time deadline = absl::Now() + longest;
    while (!holds() && absl::Now() < deadline && !context_.is_cancelled()) absl::SleepFor(kPause);
    return holds();
  }
  // A reader keeps the rows and files of its state.
  bool WaitForReaders() const {
    const Csn now = catalog_.LatestState()->csn;
    return WaitUntil(kWaitForReaders,
                     [&] { return catalog_.views().OldestCsn().value_or(now) >= now; });
  }

  absl::StatusOr<Survey> TakeSurvey(SnapshotId horizon) const {
    const ReadView view = catalog_.Current();
    const absl::Time now = absl::Now();
    VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots retained,
                           FindRetained(*view.state(), /*held=*/{}, now, horizon));
    VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, LoadDirectories(catalog_, view));
    VARVE_ASSIGN_OR_RETURN(const FoldPlanner planner,
                           FoldPlanner::Open(&catalog_, view, request_.urgency, now));
    const auto count_leaves = [&](const VisitedRow& file, const std::string& path) {
      return CountLeavesOfFile(directories, FooterPlace::Of(file, path));
    };
    Survey survey{.retained = retained};
    for (const TableName& table : table_.tables) {
      VARVE_ASSIGN_OR_RETURN(
          const TableResidue residue,
          FindResidue(view, directories, retained, table.id, count_leaves, folded_));
      VARVE_ASSIGN_OR_RETURN(survey.plans.emplace_back(), planner.PlanErasure(table, residue));
      for (const TableFile& file : residue.files) {
        survey.files.push_back({file.data.id, file.data.path, now, view.csn() + 1});
      }
      survey.data_files += residue.files.size();
      for (const InlinedRows& inlined : residue.inlined) survey.inlined_rows += inlined.rows;
      for (const SnapshotInterval& run : residue.showing_lost_values.runs()) {
        survey.showing_lost_values.Add(run);
      }
    }
    return survey;
  }

  // The files that an excision below `horizon` would schedule.
  absl::StatusOr<std::vector<FileInQueue>> FindExpiredFiles(SnapshotId horizon) const {
    const ReadView view = catalog_.Current();
    const absl::Time now = absl::Now();
    VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots retained,
                           FindRetained(*view.state(), /*held=*/{}, now, horizon));
    std::vector<FileInQueue> files;
    const auto add = [&](const RowReader& row, std::string path) {
      if (!IsCurrent(row.end()) && !retained.FirstIn(row.begin(), row.end()).has_value()) {
        files.push_back({row.Int(0), std::move(path), now, view.csn() + 1});
      }
      return absl::OkStatus();
    };
    for (const int64_t id : TableIds()) {
      for (const RelationId relation : kFileRelations) {
        VARVE_RETURN_IF_ERROR(ForEachFileRow(view, view.relations().FindById(relation),
                                             table_.directories, {.key_prefix = {Datum::Int64(id)}},
                                             add));
      }
    }
    return files;
  }

  // No further than the table's last loss, because snapshots belong to the whole lake.
  absl::StatusOr<SnapshotId> ChooseHorizon() const {
    const SnapshotId horizon = catalog_.LatestState()->retain_from;
    if (!call_.Boolean("expire")) return horizon;
    VARVE_ASSIGN_OR_RETURN(const Survey survey, TakeSurvey(horizon));
    const std::vector<SnapshotInterval>& showing = survey.showing_lost_values.runs();
    const SnapshotId wanted = showing.empty() ? 0 : showing.back().end;
    return std::clamp(wanted, horizon, std::max(horizon, catalog_.LatestState()->last_snapshot));
  }

  absl::Status AddRemainingCopies(const Survey& survey, SnapshotId horizon) {
    VARVE_ASSIGN_OR_RETURN(const std::vector<RemainingCopy> copies,
                           FindRemainingCopies(catalog_, table_,
                                               {.showing_lost_values = survey.showing_lost_values,
                                                .horizon = horizon,
                                                .is_dry_run = call_.is_dry_run(),
                                                .to_be_scheduled = survey.files}));
    for (const RemainingCopy& copy : copies) AddRow("kept", copy.place, copy.count, copy.until);
    report_.conclusion = {
        KeepsCopies()
            ? StrCat("copies of deleted values of ", table_.name, " may remain, as listed")
            : StrCat("the lake ", call_.is_dry_run() ? "would keep" : "keeps",
                     " no deleted value of ", table_.name),
        "not searched: checkpoints, exports, clones, the folders of other tables, and added files "
        "that the lake has forgotten"};
    return absl::OkStatus();
  }

  // --- The steps ---

  absl::Status WriteRecord() {
    return catalog_.Commit({.prepare = [&](Commit& commit) {
      table_.WriteRecord(&commit);
      return absl::OkStatus();
    }});
  }

  absl::Status Expire() {
    VARVE_ASSIGN_OR_RETURN(const SnapshotId horizon, ChooseHorizon());
    VARVE_ASSIGN_OR_RETURN(const GcPlan expiry, ApplyGc(&catalog_, {.retain_from = horizon}));
    Add("erased", "snapshots of the lake", expiry.given_up.size());
    return absl::OkStatus();
  }

  absl::Status Rewrite() {
    auto& journal = catalog_.listener<MaintenanceJournal>();
    RoundEvents events(&journal, context_.is_cancelled);
    FoldRunner runner(&catalog_, &request_, &events);
    const std::vector<int64_t> ids = TableIds();
    for (const int64_t id : ids) journal.Forget(id);
    VARVE_RETURN_IF_ERROR(runner.ResumeWaiting(std::set(ids.begin(), ids.end())));
    const SnapshotId horizon = catalog_.LatestState()->retain_from;
    VARVE_ASSIGN_OR_RETURN(before_rewrite_, TakeSurvey(horizon));
    const Survey& first = before_rewrite_;
    VARVE_ASSIGN_OR_RETURN(folded_, NextFileId());
    Survey left = first;
    for (int pass = 0; pass < kMostPasses && runner.Run(std::move(left.plans)); ++pass) {
      VARVE_ASSIGN_OR_RETURN(left, TakeSurvey(horizon));
    }
    VARVE_ASSIGN_OR_RETURN(left, TakeSurvey(horizon));
    std::set<std::string> failures;
    for (const TableHealth& plan : left.plans) {
      failures.insert(plan.skipped);
      for (const auto& [what, why] : journal.Postponed(plan.table.id, absl::Now())) {
        failures.insert(why);
      }
    }
    for (const MaintenanceEvent& event : events.Take()) {
      if (event.outcome != MaintenanceOutcome::kDone) failures.insert(event.detail);
    }
    failures.erase("");
    const std::string why =
        failures.empty() ? "a struct keeps its last field" : StrJoin(failures, "; ");
    Add("erased", "data files", first.data_files - std::min(first.data_files, left.data_files),
        "they were written again");
    Add("erased", "inlined rows",
        first.inlined_rows - std::min(first.inlined_rows, left.inlined_rows),
        "they were moved to files");
    Add("failed", "data files", left.data_files, why);
    Add("failed", "inlined rows", left.inlined_rows, why);
    return absl::OkStatus();
  }

  absl::Status ExciseRows() {
    WaitForReaders();
    for (const int64_t id : TableIds()) {
      VARVE_ASSIGN_OR_RETURN(const int64_t rows, ExciseRowsOfDroppedTable(&catalog_, id));
      Add("erased", "inlined rows of a dropped table", rows);
    }
    VARVE_ASSIGN_OR_RETURN(const ExciseResult excised,
                           Excise(&catalog_, {.stop = context_.is_cancelled}));
    Add("erased", "expired catalog rows of the lake", TotalRows(excised.rows));
    return absl::OkStatus();
  }

  absl::Status Narrow() {
    const std::vector<int64_t> ids = TableIds();
    if (ids.empty()) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const int64_t columns,
                           NarrowBounds(&catalog_, {.tables = ids,
                                                    .forgets_unordered = true,
                                                    .is_cancelled = context_.is_cancelled}));
    Add("erased", "bounds of columns", columns);
    VARVE_ASSIGN_OR_RETURN(const ColumnHistories all,
                           ReadColumnHistories(CommitView(catalog_.LatestState()),
                                               CommitView::Side::kBefore, ids.front()));
    Add("kept", "bounding boxes of geometries",
        std::ranges::count_if(all, [](const auto& one) { return one.second.type() == "geometry"; }),
        "the table is replaced");
    return absl::OkStatus();
  }

  absl::Status DeleteFiles() {
    WaitForReaders();
    MaintenanceEvent deletion;
    VARVE_RETURN_IF_ERROR(DeleteScheduledFiles(
        &catalog_, [&](const QueuedFile& file) { return table_.Owns(file.path); },
        context_.is_cancelled, &deletion));
    Add("erased", "scheduled files", deletion.files_removed);
    // A path can hold a value, so the record keeps only those of the files that remain.
    VARVE_ASSIGN_OR_RETURN(const auto queue,
                           ReadDeletionQueue(*catalog_.LatestState(), table_.directories));
    absl::flat_hash_set<std::string> remaining;
    for (const auto& file : queue) {
      if (table_.paths_elsewhere.contains(file.path)) remaining.insert(file.path);
    }
    table_.paths_elsewhere = std::move(remaining);
    return WriteRecord();
  }

  absl::Status ClearFolders() {
    const ReadView view = catalog_.Current();
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DataFolder> storage, OpenLakeFolder(view));
    VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership, ReadOwnership(catalog_, view));
    JobFolder::RemoveAbandoned(catalog_.path());
    for (const std::string& folder : table_.derived_folders) {
      VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> files, storage->ListFolder(folder));
      if (ownership.holder.has_value()) {
        Add("kept", "Iceberg's derived files", files.size(), ownership.holder->release);
      } else if (!files.empty()) {
        VARVE_RETURN_IF_ERROR(iceberg::ClearDerivedFolder(&catalog_, table_.directories, folder));
        Add("erased", "Iceberg's derived files", files.size());
      }
    }
    // Added files lie anywhere, and the catalog forgets where once they are deleted.
    VARVE_ASSIGN_OR_RETURN(const int64_t removed,
                           storage->RemoveEmptyPartitions(table_.other_folders));
    Add("erased", "empty folders", removed);
    return absl::OkStatus();
  }

  // The replaced rows that undo keeps, and the change feed.
  absl::Status ForgetHistory() {
    VARVE_RETURN_IF_ERROR(catalog_.Commit(
        {.prepare = [&](Commit& commit) -> absl::Status {
           for (const int64_t id : TableIds()) {
             VARVE_ASSIGN_OR_RETURN(const auto kept, ReadReplacementsAfter(commit.base(), id, 0));
             for (const proto::Replacement& one : kept) DropReplacement(&commit, one);
           }
           return AppendAudit(&commit, AuditEntry{.time = absl::Now(),
                                                  .actor = ThisActor(),
                                                  .action = "erase",
                                                  .object = table_.name});
         },
         .leads_group = true}));
    // An abandoned commit is found and retracted through the feed.
    const Csn csn = catalog_.LatestState()->csn;
    const SnapshotId last = catalog_.LatestState()->last_snapshot;
    const bool is_settled = WaitUntil(kWaitForOutcomes, [&] {
      const std::optional<DoubtRecord> doubts =
          catalog_.listener<CommitsInDoubt>().Record(catalog_);
      return !doubts.has_value() ||
             (doubts->settled_up_to >= last &&
              (doubts->in_doubt.empty() || *doubts->in_doubt.begin() > last));
    });
    if (!is_settled) {
      AddRow("kept", "the change feed of the lake", std::nullopt,
             "no commit is in doubt; see varve abandoned");
      return absl::OkStatus();
    }
    // The guard reads there what an open transaction has missed, also after it has begun anew.
    const bool has_no_readers = WaitForReaders();
    absl::SleepFor(kWaitForRetries);
    if (!has_no_readers || !WaitForReaders()) {
      AddRow("kept", "the change feed of the lake", std::nullopt, "the open transactions end");
      return absl::OkStatus();
    }
    VARVE_RETURN_IF_ERROR(ApplyGc(&catalog_, {.changes = {.up_to = csn}}).status());
    AddRow("erased", "the change feed of the lake", std::nullopt,
           "no earlier commit can be retracted");
    return absl::OkStatus();
  }

  absl::Status CompactCatalog() {
    const bool has_no_earlier_readers = WaitForReaders();
    StopFlag stop(context_);
    VARVE_RETURN_IF_ERROR(FlushMemory(catalog_, stop.Attach("flushing", FlushOptions())).status());
    VARVE_RETURN_IF_ERROR(
        CompactColumns(
            catalog_,
            stop.Attach("compacting", CompactionOptions{.full = true, .replaces_all_files = true}))
            .status());
    VARVE_RETURN_IF_ERROR(
        Excise(&catalog_, {.stop = context_.is_cancelled, .compact = true}).status());
    // The replaced columnar files go with their last reader.
    if (!has_no_earlier_readers || !WaitForReaders()) {
      AddRow("kept", "catalog rows that open transactions read", std::nullopt, "they end");
    }
    return absl::OkStatus();
  }

  const Call& call_;
  const Context& context_;
  Catalog& catalog_;
  ErasedTable table_;
  const MaintenanceRequest request_{.worker_program = context_.worker_program,
                                    .is_cancelled = context_.is_cancelled};
  int64_t folded_ = INT64_MAX;  // the first id of the files that it has written
  Survey before_rewrite_;
  Report report_;
};

absl::StatusOr<ErasedTable> FindTable(const Call& call, const Catalog& catalog) {
  const ReadView view = catalog.Current();
  VARVE_RETURN_IF_ERROR(WithSqlState(CheckHasLake(*view.state()), kNoLake));
  VARVE_RETURN_IF_ERROR(CheckMayDestroy(view));
  VARVE_ASSIGN_OR_RETURN(ErasedTable table, ErasedTable::Find(view, call.Text("name")));
  VARVE_RETURN_IF_ERROR(OpenLakeFolder(view).status());  // before anything expires
  return table;
}

absl::StatusOr<Report> RunErase(const Call& call, const Context& context, Catalog* catalog) {
  VARVE_RETURN_IF_ERROR(CheckMayUseDataPath(context, "erase"));
  VARVE_ASSIGN_OR_RETURN(ErasedTable table, FindTable(call, *catalog));
  Erasure erasure(&call, &context, catalog, std::move(table));
  return call.is_dry_run() ? std::move(erasure).Preview() : std::move(erasure).Run();
}

}  // namespace

std::vector<Operation> EraseOperations() {
  return {{.name = "erase",
           .parameters = {kName,
                          {"expire", &kBoolean, "",
                           "first expire the lake's snapshots that show the deleted values"},
                          kDryRun},
           .role = Role::kMaintainer,
           .access = Access::kWriteUnlessDryRun,
           .is_cancellable = true,
           .columns = {{"outcome"}, {"place"}, {"count", TypeKind::kInt64}, {"detail"}},
           .run = RunErase,
           .verdict = VerdictOfOutcomes,
           .help = {.arguments = "TABLE",
                    .summary = "remove a table's deleted values from files and catalog now",
                    .details = R"(
Removes the rows and columns that no retained snapshot shows from data files, inlined
rows, statistics, folders, derived files and the change feed, without a grace period.
Afterwards no earlier commit of the lake can be retracted. Rows marked 'kept' say what
still holds a copy, and until when. Exit code 1: a file could not be written again.)"}}};
}

}  // namespace varve::admin
