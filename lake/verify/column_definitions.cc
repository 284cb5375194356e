// Columns against their definitions: types that clients know, no NULLs where none are allowed, and
// no values that a compaction would lose.
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "catalog/commit_view.h"
#include "catalog/lake_version.h"
#include "lake/hidden_columns.h"
#include "lake/statistics/live_nulls.h"
#include "lake/verify/checks.h"

namespace varve {

absl::Status CheckColumnTypes(VerifyRun* run) {
  return ForEachRow(
      run->view(), kColumn, {"column_type"}, {.rows = ScanRows::kAllVersions, .with_handles = true},
      [&](const RowReader& row) {
        if (!row.IsNull(0) && !IsClientColumnType(row.Text(0)) &&
            run->axis().FirstIn(LifetimeOf(row)).has_value()) {
          run->Report(Rule::kUnknownType, row.relation().name, row.Key(),
                      StrCat("type ", ShownName(row.Text(0)),
                             " is not a DuckLake type; clients cannot load the lake"));
        }
      });
}

absl::Status CheckHiddenColumns(VerifyRun* run) {
  VARVE_ASSIGN_OR_RETURN(const std::string version, LakeVersion(run->view()));
  VARVE_ASSIGN_OR_RETURN(const std::vector<TableWithHiddenColumn> tables,
                         FindTablesWithHiddenColumns(run->view(), version));
  for (const TableWithHiddenColumn& table : tables) {
    run->Report(Rule::kHiddenColumn, BuiltinRelationById(kTable)->name,
                StrCat("table_id=", table.id),
                StrCat("DuckDB's compaction would lose values of a column of table ",
                       ShownName(table.name), ", such as those in ", table.place));
  }
  return absl::OkStatus();
}

absl::Status CheckNotNullColumns(VerifyRun* run) {
  struct Column {
    std::string name;
    std::string key;
  };
  std::map<int64_t, std::map<int64_t, Column>> tables;
  VARVE_RETURN_IF_ERROR(ForEachRow(run->view(), kColumn,
                                   {"table_id", "column_id", "column_name", "nulls_allowed"},
                                   {.with_handles = true}, [&](const RowReader& row) {
                                     if (!row.Bool(3, /*if_null=*/true)) {
                                       tables[row.Int(0, -1)][row.Int(1, -1)] = {
                                           .name = ShownName(row.Text(2)), .key = row.Key()};
                                     }
                                   }));
  const CommitView lake(run->view().state());
  for (const auto& [table, columns] : tables) {
    std::set<int64_t> ids;
    for (const auto& [id, column] : columns) ids.insert(id);
    const auto nulls = FindLiveNulls(lake, table, ids, NullEvidence::kProof);
    if (absl::IsDataLoss(nulls.status())) continue;  // the check of the stored rows reports it
    VARVE_RETURN_IF_ERROR(nulls.status());
    for (const auto& [id, place] : *nulls) {
      run->Report(Rule::kNullInNotNullColumn, BuiltinRelationById(kColumn)->name,
                  columns.at(id).key,
                  StrCat("column ", columns.at(id).name, " is NOT NULL, but a live row in ", place,
                         " has a NULL"));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
