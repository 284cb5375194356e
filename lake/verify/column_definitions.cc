// Columns against their definitions: types that clients know, no NULLs where none are allowed, and
// no values that a compaction would lose.
#include <map>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "catalog/commit_view.h"
#include "lake/hidden_columns.h"
#include "lake/inlined_columns.h"
#include "lake/verify/checks.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

struct NotNullColumn {
  std::string name;
  std::string key;
  std::string first_null;  // where; empty: none was found
};
using NotNullColumns = std::map<int64_t, NotNullColumn>;  // of one table, by id

// The deleted rows of each live data file.
absl::StatusOr<absl::flat_hash_map<int64_t, uint64_t>> DeletedRowsOfLiveFiles(const VerifyRun& run,
                                                                              int64_t table) {
  absl::flat_hash_map<int64_t, uint64_t> deleted;
  const auto add = [&](int64_t file, int64_t rows) {
    if (const auto found = deleted.find(file); found != deleted.end()) {
      found->second += static_cast<uint64_t>(rows);
    }
  };
  const ScanOptions of_table = {.key_prefix = {Datum::Int64(table)}};
  VARVE_RETURN_IF_ERROR(ForEachRow(run.view(), kDataFile, {"data_file_id"}, of_table,
                                   [&](const RowReader& row) { deleted[row.Int(0, -1)] = 0; }));
  VARVE_RETURN_IF_ERROR(ForEachRow(run.view(), kDeleteFile, {"data_file_id", "delete_count"},
                                   of_table,
                                   [&](const RowReader& row) { add(row.Int(0, -1), row.Int(1)); }));
  const RelationRef inlined = run.view().relations().FindByName(InlinedDeleteName(table));
  if (inlined != nullptr && inlined->begin_column.has_value() && !run.IsDamaged(inlined->id)) {
    VARVE_RETURN_IF_ERROR(ForEachRow(run.view(), inlined, {"file_id"}, {},
                                     [&](const RowReader& row) { add(row.Int(0, -1), 1); }));
  }
  return deleted;
}

// Statistics count deleted rows too, so only more NULLs than deletes prove a live one.
absl::Status FindNullsInFiles(const VerifyRun& run, int64_t table, NotNullColumns* columns) {
  VARVE_ASSIGN_OR_RETURN(const auto deleted, DeletedRowsOfLiveFiles(run, table));
  for (auto& [id, column] : *columns) {
    std::string& first_null = column.first_null;
    VARVE_RETURN_IF_ERROR(ForEachRow(
        run.view(), kFileColumnStats, {"data_file_id", "null_count"},
        {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table), Datum::Int64(id)}},
        [&](const RowReader& row) {
          if (row.Int(1) <= 0 || !first_null.empty()) return;
          const auto file = deleted.find(row.Int(0, -1));
          if (file != deleted.end() && static_cast<uint64_t>(row.Int(1)) > file->second) {
            first_null = StrCat("data file ", file->first);
          }
        }));
  }
  return absl::OkStatus();
}

absl::Status FindNullInRelation(const ReadView& view, const RelationRef& relation, size_t position,
                                NotNullColumn* column) {
  VARVE_ASSIGN_OR_RETURN(RowReader rows, RowReader::Open(view, relation,
                                                         {.columns = std::vector<size_t>{position},
                                                          .with_handles = true}));
  while (rows.valid() && column->first_null.empty()) {
    if (rows.IsNull(0)) column->first_null = StrCat(relation->name, " at ", rows.Key());
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return absl::OkStatus();
}

absl::Status FindNullsInInlinedRows(const VerifyRun& run, int64_t table, NotNullColumns* columns) {
  const ReadView& view = run.view();
  return ForEachRow(
      view, kInlinedDataTables, {"schema_version", "table_name"},
      {.key_prefix = {Datum::Int64(table)}}, [&](const RowReader& entry) -> absl::Status {
        const RelationRef relation = view.relations().FindByName(entry.Text(1));
        if (relation == nullptr || run.IsDamaged(relation->id)) return absl::OkStatus();
        VARVE_ASSIGN_OR_RETURN(const std::vector<InlinedColumn> inlined,
                               ColumnsOfInlinedRows(view, table, entry.Int(0), *relation));
        for (const InlinedColumn& column : inlined) {
          if (const auto found = columns->find(column.column_id); found != columns->end()) {
            VARVE_RETURN_IF_ERROR(
                FindNullInRelation(view, relation, column.position, &found->second));
          }
        }
        return absl::OkStatus();
      });
}

}  // namespace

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
  VARVE_ASSIGN_OR_RETURN(const std::vector<TableWithHiddenColumn> tables,
                         FindTablesWithHiddenColumns(run->view()));
  for (const TableWithHiddenColumn& table : tables) {
    run->Report(Rule::kHiddenColumn, BuiltinRelationById(kTable)->name,
                StrCat("table_id=", table.id),
                StrCat("DuckDB's compaction would lose values of a column of table ",
                       ShownName(table.name), ", such as those in ", table.place));
  }
  return absl::OkStatus();
}

absl::Status CheckNotNullColumns(VerifyRun* run) {
  std::map<int64_t, NotNullColumns> tables;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(run->view(), kColumn,
                 {"table_id", "column_id", "column_name", "nulls_allowed", "parent_column"},
                 {.with_handles = true}, [&](const RowReader& row) {
                   // The statistics of a nested field also count the NULLs of its parents.
                   if (!row.Bool(3, /*if_null=*/true) && row.IsNull(4)) {
                     tables[row.Int(0, -1)][row.Int(1, -1)] = {.name = ShownName(row.Text(2)),
                                                               .key = row.Key()};
                   }
                 }));
  for (auto& [table, columns] : tables) {
    VARVE_RETURN_IF_ERROR(FindNullsInFiles(*run, table, &columns));
    VARVE_RETURN_IF_ERROR(FindNullsInInlinedRows(*run, table, &columns));
    for (const auto& [id, column] : columns) {
      if (column.first_null.empty()) continue;
      run->Report(Rule::kNullInNotNullColumn, BuiltinRelationById(kColumn)->name, column.key,
                  StrCat("column ", column.name, " is NOT NULL, but a live row in ",
                         column.first_null, " has a NULL"));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
