#include "maintenance/maintenance.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <set>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/lake_version.h"
#include "catalog/retained_cache.h"
#include "catalog/upkeep/excise.h"
#include "catalog/upkeep/gc.h"
#include "lake/lost_ids.h"
#include "maintenance/file_deletion.h"
#include "maintenance/fold_runner.h"
#include "maintenance/narrowed_bounds.h"
#include "maintenance/round_events.h"
#include "refs/branch_doubts.h"

namespace varve {
namespace {

constexpr uint32_t kRowsPerExcisionStep = 2'000;
// The outputs of one pass may be the inputs of the next, and writers add more.
constexpr int kMostPasses = 4;

class MaintenanceRound {
 public:
  MaintenanceRound(Catalog* catalog, const MaintenanceRequest* request)
      : catalog_(*catalog),
        request_(*request),
        journal_(MainOf(*catalog).listener<MaintenanceJournal>()),
        events_(&journal_, request->is_cancelled) {}

  absl::StatusOr<std::vector<MaintenanceEvent>> Maintain() {
    VARVE_ASSIGN_OR_RETURN(const LakeOptions options, LakeOptions::Read(catalog_.Current()));
    VARVE_RETURN_IF_ERROR(options.CheckAreKnown());
    // First, so that folds do not copy rows that no snapshot shows any more.
    if (request_.expires) DoOnLake(MaintenanceAction::kExpire, &MaintenanceRound::Expire);
    if (request_.folds) VARVE_RETURN_IF_ERROR(FoldTables());
    if (request_.narrows) {
      events_
          .Do(MaintenanceAction::kNarrow, request_.table,
              [&](MaintenanceEvent* event) { return Narrow(event); })
          .IgnoreError();
    }
    if (request_.deletes) DoOnLake(MaintenanceAction::kDelete, &MaintenanceRound::Delete);
    if (request_.orphans != OrphanAction::kIgnore) {
      DoOnLake(MaintenanceAction::kOrphans, &MaintenanceRound::SearchOrphans);
    }
    if (request_.is_cancelled()) return absl::CancelledError("maintenance was canceled");
    return events_.Take();
  }

 private:
  bool is_scheduled() const { return request_.urgency == FoldPlanner::Urgency::kScheduled; }

  // The outcome is in the events.
  void DoOnLake(MaintenanceAction action,
                absl::Status (MaintenanceRound::*work)(MaintenanceEvent* event)) {
    if (!request_.table.empty()) return;
    events_.Do(action, "", [&](MaintenanceEvent* event) { return (this->*work)(event); })
        .IgnoreError();
  }

  absl::StatusOr<RetentionPolicy> ReadPolicy() const {
    const ReadView view = catalog_.Current();
    VARVE_RETURN_IF_ERROR(CheckMayDestroy(view));
    VARVE_RETURN_IF_ERROR(CheckNeedsNoRepair(catalog_, "expire snapshots or delete files"));
    return RetentionPolicy::Read(view, request_.retention, request_.obeys_options, request_.now);
  }

  absl::Status Expire(MaintenanceEvent* event) {
    VARVE_ASSIGN_OR_RETURN(const RetentionPolicy policy, ReadPolicy());
    size_t expired = 0;
    for (const GcRequest& expiry : policy.expiries) {
      VARVE_ASSIGN_OR_RETURN(const GcPlan plan, ApplyGc(&catalog_, expiry));
      expired += plan.given_up.size();
    }
    // Also if the horizon stays: a pin or a reader may have gone, or an excision was interrupted.
    if (catalog_.LatestState()->retain_from == 0) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(
        const ExciseResult excised,
        Excise(&catalog_, {.rows_per_step = kRowsPerExcisionStep, .stop = request_.is_cancelled}));
    if (expired > 0 || excised.steps > 0) {
      event->detail = StrCat("snapshots expired: ", expired,
                             ", files scheduled for deletion: ", excised.scheduled_files);
    }
    return absl::OkStatus();
  }

  absl::Status Narrow(MaintenanceEvent* event) {
    NarrowingRequest narrowing{.is_cancelled = request_.is_cancelled};
    VARVE_ASSIGN_OR_RETURN(narrowing.tables, ChooseTablesToNarrow());
    VARVE_ASSIGN_OR_RETURN(const int64_t columns, NarrowBounds(&catalog_, narrowing));
    if (columns > 0) event->detail = StrCat("columns: ", columns);
    return absl::OkStatus();
  }

  // None while every snapshot is retained.
  absl::StatusOr<std::vector<int64_t>> ChooseTablesToNarrow() const {
    const ReadView view = catalog_.Current();
    VARVE_ASSIGN_OR_RETURN(const auto retained,
                           catalog_.listener<RetainedCache>().Find(*view.state()));
    std::vector<int64_t> chosen;
    if (retained->size() > view.last_snapshot() || !CheckMayDestroy(view).ok()) return chosen;
    VARVE_ASSIGN_OR_RETURN(const LakeOptions options, LakeOptions::Read(view));
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const NameIndex> names, NameIndex::Load(view));
    VARVE_ASSIGN_OR_RETURN(const auto tables, names->SelectTables(request_.table));
    for (const TableName& table : tables) {
      const absl::StatusOr<TablePolicy> policy = options.PolicyOf(table.id, table.schema_id);
      if (policy.ok() && !(is_scheduled() && policy->is_paused)) chosen.push_back(table.id);
    }
    return chosen;
  }

  absl::Status Delete(MaintenanceEvent* event) {
    VARVE_ASSIGN_OR_RETURN(const RetentionPolicy policy, ReadPolicy());
    return DeleteScheduledFiles(&catalog_, absl::Now() - policy.grace_period, request_.is_cancelled,
                                event);
  }

  absl::Status SearchOrphans(MaintenanceEvent* event) {
    const bool deletes = request_.orphans == OrphanAction::kDelete;
    if (deletes) VARVE_RETURN_IF_ERROR(CheckMayDestroy(catalog_.Current()));
    return ScanForOrphans(&catalog_, deletes, request_.now, request_.is_cancelled, event);
  }

  absl::Status FoldTables() {
    std::optional<std::set<int64_t>> chosen;
    if (!is_scheduled()) {
      const ReadView view = catalog_.Current();
      VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const NameIndex> names, NameIndex::Load(view));
      VARVE_ASSIGN_OR_RETURN(const auto tables, names->SelectTables(request_.table));
      chosen.emplace();
      for (const TableName& table : tables) {
        journal_.Forget(table.id);
        chosen->insert(table.id);
      }
    }
    FoldRunner runner(&catalog_, &request_, &events_);
    VARVE_RETURN_IF_ERROR(runner.ResumeWaiting(chosen));
    for (int pass = 0; pass < (is_scheduled() ? 1 : kMostPasses); ++pass) {
      VARVE_ASSIGN_OR_RETURN(
          std::vector<TableHealth> tables,
          SurveyTables(catalog_, request_.table, request_.urgency, request_.now));
      if (!runner.Run(std::move(tables))) break;
    }
    return absl::OkStatus();
  }

  Catalog& catalog_;
  const MaintenanceRequest& request_;
  MaintenanceJournal& journal_;
  RoundEvents events_;
};

}  // namespace

absl::StatusOr<MaintenanceJournal::Run> BeginRound(Catalog* catalog,
                                                   const MaintenanceRequest& request) {
  assert(!request.folds || !request.worker_program.empty());
  VARVE_RETURN_IF_ERROR(CheckVersionIsKnown(catalog->Current()));
  VARVE_RETURN_IF_ERROR(SkipLostIds(catalog));
  MaintenanceJournal::Run run =
      MainOf(*catalog).listener<MaintenanceJournal>().BeginRun(request.is_cancelled);
  if (run == nullptr) return absl::CancelledError("canceled while other maintenance ran");
  return run;
}

absl::StatusOr<std::vector<MaintenanceEvent>> MaintainLake(Catalog* catalog,
                                                           const MaintenanceRequest& request) {
  assert(catalog->main() == nullptr);
  VARVE_ASSIGN_OR_RETURN(const MaintenanceJournal::Run run, BeginRound(catalog, request));
  return MaintenanceRound(catalog, &request).Maintain();
}

absl::Status CutTable(Catalog* catalog, int64_t table, SnapshotId snapshot,
                      const MaintenanceRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const MaintenanceJournal::Run run, BeginRound(catalog, request));
  const ReadView view = catalog->Current();
  VARVE_ASSIGN_OR_RETURN(const FoldPlanner planner,
                         FoldPlanner::Open(catalog, view, request.urgency, request.now));
  VARVE_ASSIGN_OR_RETURN(const std::vector<FoldPlan> jobs, planner.PlanCut(table, snapshot));
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const NameIndex> names, NameIndex::Load(view));
  const std::vector<TableName> tables = names->Tables();
  const auto named = std::ranges::find(tables, table, &TableName::id);
  std::string name = named == tables.end() ? StrCat("table ", table) : PathText(named->path);
  if (view.state()->ref != nullptr) StrAppend(&name, " on ", view.state()->ref->Label());
  RoundEvents events(&MainOf(*catalog).listener<MaintenanceJournal>(), request.is_cancelled);
  FoldRunner runner(catalog, &request, &events);
  for (const FoldPlan& job : jobs) VARVE_RETURN_IF_ERROR(runner.RunCut(job, name));
  return absl::OkStatus();
}

}  // namespace varve
