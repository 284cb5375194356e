// Seeing and steering a lake's maintenance.

#include "absl/time/clock.h"
#include "admin/call.h"
#include "admin/phrases.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "lake/heal/report_table.h"
#include "maintenance/maintenance.h"

namespace varve::admin {
namespace {

absl::Status CheckTarget(const Call& call, const Catalog& catalog) {
  if (call.Has("name") && call.Text("name").empty()) {
    return absl::InvalidArgumentError("the table's name is empty; leave it out for the whole lake");
  }
  return WithSqlState(CheckHasLake(*catalog.LatestState()), kNoLake);
}

absl::StatusOr<Report> RunMaintenancePlan(const Call& call, const Context& /*context*/,
                                          Catalog* catalog) {
  VARVE_RETURN_IF_ERROR(CheckTarget(call, *catalog));
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<TableHealth> tables,
      SurveyTables(*catalog, call.Text("name"), FoldPlanner::Urgency::kNow, absl::Now()));
  Report report;
  size_t jobs = 0;
  for (const TableHealth& table : tables) {
    jobs += table.jobs.size();
    if (table.is_paused) {
      report.warnings.push_back(StrCat("the schedule is paused for ", PathText(table.table.path)));
    }
    if (table.jobs.empty() && table.skipped.empty()) continue;
    report.rows.push_back({PathText(table.table.path), StrCat(table.jobs.size()),
                           StrCat(table.files), StrCat(table.small_files),
                           StrCat(table.deleted_rows), StrCat(table.inlined_rows), table.skipped});
  }
  report.conclusion = {jobs == 0 ? "nothing to fold" : StrCat(Counted(jobs, "job"), " to run")};
  return report;
}

absl::StatusOr<Report> RunMaintenanceApply(const Call& call, const Context& context,
                                           Catalog* catalog) {
  VARVE_RETURN_IF_ERROR(CheckTarget(call, *catalog));
  VARVE_RETURN_IF_ERROR(CheckMayUseDataPath(context, "apply maintenance"));
  if (call.Has("name") && call.Boolean("orphans")) {
    return absl::InvalidArgumentError(
        "orphans are counted for the whole lake; leave out the table");
  }
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<MaintenanceEvent> events,
      MaintainLake(catalog, {.worker_program = context.worker_program,
                             .table = call.Text("name"),
                             .retention = context.retention,
                             .orphans = call.Boolean("orphans") ? OrphanAction::kCount
                                                                : OrphanAction::kIgnore,
                             .is_cancelled = context.is_cancelled}));
  Report report;
  for (const MaintenanceEvent& event : events) {
    report.rows.push_back({std::string(event.outcome_name()), std::string(event.action_name()),
                           event.table, StrCat(event.files_removed), StrCat(event.files_written),
                           StrCat(event.bytes_written), event.detail});
  }
  if (events.empty()) report.conclusion = {"nothing to do"};
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<TableHealth> tables,
      SurveyTables(*catalog, call.Text("name"), FoldPlanner::Urgency::kNow, absl::Now()));
  for (const TableHealth& table : tables) {
    if (table.skipped.empty()) continue;
    report.warnings.push_back(
        StrCat("skipped in ", PathText(table.table.path), ": ", table.skipped));
  }
  return report;
}

template <bool kPauses>
absl::StatusOr<Report> RunMaintenancePause(const Call& call, const Context& /*context*/,
                                           Catalog* catalog) {
  VARVE_RETURN_IF_ERROR(CheckTarget(call, *catalog));
  std::optional<TableName> table;
  if (call.Has("name")) {
    VARVE_ASSIGN_OR_RETURN(const auto names, NameIndex::Load(catalog->Current()));
    VARVE_ASSIGN_OR_RETURN(table, names->FindTable(call.Text("name")));
  }
  VARVE_ASSIGN_OR_RETURN(const bool has_changed, SetMaintenancePaused(catalog, table, kPauses));
  const std::string_view state = has_changed ? (kPauses ? "is paused" : "is resumed")
                                             : (kPauses ? "was paused already" : "was not paused");
  Report report{
      .rows = {{has_changed ? (kPauses ? "paused" : "resumed") : "unchanged"}},
      .conclusion = {StrCat("maintenance of ",
                            table.has_value() ? PathText(table->path) : "the lake", " ", state)}};
  if (kPauses && table.has_value()) {
    report.conclusion.emplace_back(
        "that stops its folds; to keep its snapshots and files too, pause the lake or place a pin");
  }
  return report;
}

}  // namespace

std::vector<Operation> MaintenanceOperations() {
  const Parameter table = {.name = "name", .is_positional = true};
  return {
      {.name = "maintenance_plan",
       .parameters = {table},
       .role = Role::kReader,
       .access = Access::kRead,
       .columns = {{"table_name"},
                   {"jobs", TypeKind::kInt64},
                   {"files", TypeKind::kInt64},
                   {"small_files", TypeKind::kInt64},
                   {"deleted_rows", TypeKind::kInt64},
                   {"inlined_rows", TypeKind::kInt64},
                   {"skipped"}},
       .run = RunMaintenancePlan,
       .help = {.arguments = "plan|apply|pause|resume [TABLE]",
                .summary = "fold small files, expire snapshots and delete old files",
                .details = R"(
'plan' lists the tables whose small files, deletes or inlined rows can be folded, and
what is skipped. 'apply' folds them now. Without a table, it also expires snapshots
and deletes scheduled files, by the lake's options. Exit code 1: a job has failed.
'pause' stops a server's folds and, without a table, all else that removes data.)"}},
      {.name = "maintenance_apply",
       .parameters = {table, {"orphans", &kBoolean, "", "with apply: also count orphaned files"}},
       .role = Role::kMaintainer,
       .is_cancellable = true,
       .columns = {{"outcome"},
                   {"action"},
                   {"table_name"},
                   {"files_removed", TypeKind::kInt64},
                   {"files_written", TypeKind::kInt64},
                   {"bytes_written", TypeKind::kInt64, /*is_byte_size=*/true},
                   {"detail"}},
       .run = RunMaintenanceApply,
       .verdict = VerdictOfOutcomes},
      {.name = "maintenance_pause",
       .parameters = {table},
       .role = Role::kMaintainer,
       .columns = {{"outcome"}},
       .run = RunMaintenancePause<true>,
       .layout = Layout::kLines},
      {.name = "maintenance_resume",
       .parameters = {table},
       .role = Role::kMaintainer,
       .columns = {{"outcome"}},
       .run = RunMaintenancePause<false>,
       .layout = Layout::kLines},
  };
}

}  // namespace varve::admin
