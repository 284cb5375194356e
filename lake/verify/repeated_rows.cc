// The traces of a transaction that has replaced the same files twice.
#include <algorithm>
#include <map>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "lake/statistics/table_census.h"
#include "lake/verify/checks.h"
#include "relations/id_columns.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

// Two expiries may schedule one file too, but not at the same time.
absl::Status CheckScheduledOnce(VerifyRun* run) {
  std::pair<int64_t, int64_t> previous = {-1, 0};
  return ForEachRow(run->view(), kFilesScheduledForDeletion, {"data_file_id", "schedule_start"}, {},
                    [&](const RowReader& row) {
                      const std::pair entry(row.Int(0, -1), row.Int(1));
                      if (std::exchange(previous, entry) != entry || entry.first < 0 ||
                          IsDiscardedFile(kFilesScheduledForDeletion, entry.first)) {
                        return;
                      }
                      run->Report(Rule::kRowsRepeated, row.relation().name,
                                  StrCat("data_file_id=", entry.first),
                                  "one transaction has replaced this file twice");
                    });
}

// Each live row has an id of its own below next_row_id.
absl::Status CheckRowsHaveIds(VerifyRun* run) {
  std::map<int64_t, int64_t> next_row_ids;
  VARVE_RETURN_IF_ERROR(ForEachRow(run->view(), kTableStats, {"table_id", "next_row_id"}, {},
                                   [&](const RowReader& row) {
                                     int64_t& next = next_row_ids[row.Int(0, -1)];
                                     next = std::max(next, row.Int(1, -1));
                                   }));
  for (const RelationRef& relation : run->view().relations().relations()) {
    const auto inlined = ParseInlinedName(relation->name);
    if (inlined.has_value() && run->IsDamaged(relation->id)) next_row_ids.erase(inlined->table_id);
  }
  const CommitView lake(run->view().state());
  const StatisticsScope scope = {.is_shown = [](SnapshotInterval) { return true; }};
  for (const auto& [table, next_row_id] : next_row_ids) {
    VARVE_ASSIGN_OR_RETURN(const ColumnHistories columns,
                           ReadColumnHistories(lake, CommitView::Side::kAfter, table));
    if (!IsLiveTable(columns) || next_row_id <= 0) continue;
    VARVE_ASSIGN_OR_RETURN(
        const TableCounts counts,
        TableCensus(&lake, CommitView::Side::kAfter, table, &columns, &scope).Count());
    // Otherwise the counter is at fault, and row-id-beyond-next says so.
    if (counts.row_id_end <= next_row_id && counts.live_rows > next_row_id) {
      run->Report(
          Rule::kRowsRepeated, BuiltinRelationById(kTableStats)->name, StrCat("table_id=", table),
          StrCat("the table has ", counts.live_rows, " live rows, but only ", next_row_id,
                 " row ids: rows were doubled, or a client has given different rows one id"));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckRepeatedRows(VerifyRun* run) {
  VARVE_RETURN_IF_ERROR(CheckScheduledOnce(run));
  return CheckRowsHaveIds(run);
}

}  // namespace varve
