// Rows of varve.table_health and varve.maintenance_log.

#include "absl/time/clock.h"
#include "base/status.h"
#include "maintenance/fold_plan.h"
#include "maintenance/journal.h"
#include "sql/tables/varve/varve_rows.h"

namespace varve::sql {
namespace {

absl::Status TableHealthRows(const VarveContext& context, RowWriter* rows) {
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<TableHealth> tables,
      SurveyTables(*context.catalog, "", FoldPlanner::Urgency::kScheduled, absl::Now()));
  for (const TableHealth& table : tables) {
    rows->Begin();
    rows->Set("schema_name", table.table.schema);
    rows->Set("table_name", table.table.name);
    rows->Set("files", table.files);
    rows->Set("small_files", table.small_files);
    rows->Set("bytes", table.bytes);
    rows->Set("deleted_rows", table.deleted_rows);
    rows->Set("inlined_rows", table.inlined_rows);
    rows->Set("inlined_deletes", table.inlined_deletes);
    rows->Set("jobs_due", std::ssize(table.jobs));
    if (!table.skipped.empty()) rows->Set("skipped", table.skipped);
  }
  return absl::OkStatus();
}

absl::Status MaintenanceLogRows(const VarveContext& context, RowWriter* rows) {
  for (const MaintenanceEvent& event : context.catalog->listener<MaintenanceJournal>().events()) {
    rows->Begin();
    rows->Set("time", event.time);
    rows->Set("action", event.action_name());
    rows->Set("outcome", event.outcome_name());
    if (!event.table.empty()) rows->Set("table_name", event.table);
    rows->Set("files_removed", event.files_removed);
    rows->Set("files_written", event.files_written);
    rows->Set("bytes_written", event.bytes_written);
    rows->Set("milliseconds", absl::ToInt64Milliseconds(event.took));
    if (!event.detail.empty()) rows->Set("detail", event.detail);
  }
  return absl::OkStatus();
}

}  // namespace

std::span<const VarveRows> MaintenanceRows() {
  static constexpr auto kRows = std::to_array<VarveRows>({
      {"table_health",
       "text: schema_name table_name; int8: files small_files bytes deleted_rows inlined_rows "
       "inlined_deletes jobs_due; text: skipped",
       TableHealthRows},
      {"maintenance_log",
       "timestamptz: time; text: action outcome table_name; int8: files_removed files_written "
       "bytes_written milliseconds; text: detail",
       MaintenanceLogRows},
  });
  return kRows;
}

}  // namespace varve::sql
