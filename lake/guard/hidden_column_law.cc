#include "lake/guard/hidden_column_law.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/lake_version.h"
#include "lake/guard/violation.h"
#include "lake/hidden_columns.h"

namespace varve {

absl::Status CheckReturningColumns(const CommitView& commit) {
  using Side = CommitView::Side;
  std::map<int64_t, std::set<int64_t>> returning;  // by table
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kColumn, [&](const VisitedRow& column) {
    if (column.is_live()) returning[column.Key(0)].insert(column.Key(1));
    return absl::OkStatus();
  }));
  for (auto& [table, columns] : returning) {
    VARVE_ASSIGN_OR_RETURN(const auto before, HiddenColumns::Read(&commit, Side::kBefore, table));
    const std::set<int64_t> shown = before.ShownAt(commit.last_snapshot(Side::kBefore));
    if (shown.empty()) continue;  // the table is new or returns, and its files begin with it
    for (const int64_t column : shown) columns.erase(column);
    if (columns.empty()) continue;
    VARVE_ASSIGN_OR_RETURN(const auto after, HiddenColumns::Read(&commit, Side::kAfter, table));
    VARVE_ASSIGN_OR_RETURN(const std::string version, LakeVersion(commit.transaction().base()));
    VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> files,
                           after.FindLiveFilesHiding(columns, MergesSpanSchemaVersions(version)));
    VARVE_ASSIGN_OR_RETURN(const auto rows, after.FindInlinedRowsHiding(columns));
    if (files.empty() && rows.empty()) continue;
    return InvalidCommit(kHiddenColumnRule,
                         StrCat("a dropped column of table ", table,
                                " returns, and rows that were added since have values of it, which "
                                "DuckDB's compaction would lose"),
                         "bring the column back with 'varve restore' on main");
  }
  return absl::OkStatus();
}

}  // namespace varve
