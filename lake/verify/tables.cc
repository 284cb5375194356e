#include "lake/verify/tables.h"

#include <algorithm>

#include "base/status.h"
#include "base/strings.h"
#include "lake/verify/checks.h"

namespace varve {
namespace {

absl::Status ReadCatalogContext(const VerifyRun& run, CatalogContext* context) {
  VARVE_RETURN_IF_ERROR(ReadLifetimes(run, kTable, "table_id", &context->tables));
  context->tables.Normalize();
  VARVE_RETURN_IF_ERROR(ReadLifetimes(run, kView, "view_id", &context->views));
  VARVE_RETURN_IF_ERROR(ReadLifetimes(run, kColumnMapping, "mapping_id", &context->mappings));
  const Datum last = Datum::Int64(static_cast<int64_t>(run.view().last_snapshot()));
  VARVE_RETURN_IF_ERROR(
      ForEachRow(run.view(), kSnapshot, {"next_catalog_id"},
                 {.rows = ScanRows::kAllVersions, .key_prefix = {last}},
                 [&](const RowReader& row) { context->next_catalog_id = row.Int(0, 0); }));
  VARVE_ASSIGN_OR_RETURN(RowReader rows,
                         OpenBuiltin(run, kPartitionInfo, {"partition_id", "table_id"}));
  while (rows.valid()) {
    if (rows.IntOrNull(0).has_value() && rows.IntOrNull(1).has_value()) {
      context->table_of_partitioning[*rows.IntOrNull(0)] = *rows.IntOrNull(1);
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return absl::OkStatus();
}

// The relations of the walk, each in table order.
struct TableCursors {
  RowReader tables;
  RowReader columns;
  RowReader column_tags;
  RowReader data_files;
  RowReader delete_files;
  RowReader column_stats;
  RowReader file_stats;
  RowReader variant_stats;
  RowReader partition_values;
  RowReader table_stats;

  std::array<RowReader*, 10> All() {
    return {&tables,       &columns,    &column_tags,   &data_files,       &delete_files,
            &column_stats, &file_stats, &variant_stats, &partition_values, &table_stats};
  }
};

absl::StatusOr<TableCursors> OpenCursors(const VerifyRun& run) {
  VARVE_ASSIGN_OR_RETURN(RowReader tables, OpenBuiltin(run, kTable, {"table_id"}));
  VARVE_ASSIGN_OR_RETURN(RowReader columns,
                         OpenBuiltin(run, kColumn,
                                     {"table_id", "column_id", "column_order", "column_name",
                                      "column_type", "parent_column"}));
  VARVE_ASSIGN_OR_RETURN(RowReader column_tags,
                         OpenBuiltin(run, kColumnTag, {"table_id", "column_id"}));
  VARVE_ASSIGN_OR_RETURN(
      RowReader data_files,
      OpenBuiltin(run, kDataFile,
                  {"table_id", "data_file_id", "record_count", "row_id_start", "partition_id",
                   "mapping_id", "partial_max", "file_order", "file_format"}));
  VARVE_ASSIGN_OR_RETURN(RowReader delete_files,
                         OpenBuiltin(run, kDeleteFile,
                                     {"table_id", "delete_file_id", "data_file_id", "delete_count",
                                      "partial_max", "format"}));
  VARVE_ASSIGN_OR_RETURN(RowReader column_stats,
                         OpenBuiltin(run, kTableColumnStats,
                                     {"table_id", "column_id", "min_value", "max_value",
                                      "min_is_exact", "max_is_exact"}));
  VARVE_ASSIGN_OR_RETURN(
      RowReader file_stats,
      OpenBuiltin(run, kFileColumnStats,
                  {"table_id", "column_id", "data_file_id", "min_value", "max_value", "value_count",
                   "null_count", "min_is_exact", "max_is_exact"}));
  VARVE_ASSIGN_OR_RETURN(
      RowReader variant_stats,
      OpenBuiltin(run, kFileVariantStats, {"table_id", "column_id", "data_file_id"}));
  VARVE_ASSIGN_OR_RETURN(RowReader partition_values,
                         OpenBuiltin(run, kFilePartitionValue, {"table_id", "data_file_id"}));
  VARVE_ASSIGN_OR_RETURN(RowReader table_stats,
                         OpenBuiltin(run, kTableStats, {"table_id", "next_row_id"}));
  return TableCursors{std::move(tables),     std::move(columns),       std::move(column_tags),
                      std::move(data_files), std::move(delete_files),  std::move(column_stats),
                      std::move(file_stats), std::move(variant_stats), std::move(partition_values),
                      std::move(table_stats)};
}

// The lowest table any cursor stands on; passes rows without a table, which are missing values.
absl::StatusOr<std::optional<int64_t>> NextTable(TableCursors* cursors) {
  std::optional<int64_t> lowest;
  for (RowReader* rows : cursors->All()) {
    while (rows->valid() && !rows->IntOrNull(0).has_value()) {
      VARVE_RETURN_IF_ERROR(rows->Next());
    }
    if (rows->valid() && (!lowest.has_value() || *rows->IntOrNull(0) < *lowest)) {
      lowest = rows->IntOrNull(0);
    }
  }
  return lowest;
}

absl::Status TakeTableStats(VerifyRun* run, RowReader* rows, TableContext* table) {
  while (IsOf(*rows, table->table)) {
    table->has_stats = true;
    table->next_row_id = rows->IntOrNull(1);
    if (table->catalog->views.Contains(table->table)) {
      run->ReportAs(Severity::kError, Rule::kOrphan, rows->relation().name, rows->Key(),
                    StrCat(table->table, " is a view; clients treat it as a table and fail"));
    } else if (!table->catalog->tables.Contains(table->table)) {
      run->Report(Rule::kOrphan, rows->relation().name, rows->Key(),
                  StrCat("table ", table->table, " does not exist"));
    }
    VARVE_RETURN_IF_ERROR(rows->Next());
  }
  return absl::OkStatus();
}

absl::Status CheckTable(VerifyRun* run, TableCursors* cursors, TableContext* table) {
  while (IsOf(cursors->tables, table->table)) {
    VARVE_RETURN_IF_ERROR(cursors->tables.Next());
  }
  VARVE_RETURN_IF_ERROR(TakeTableStats(run, &cursors->table_stats, table));
  VARVE_RETURN_IF_ERROR(CheckColumns(run, &cursors->columns, table));
  VARVE_RETURN_IF_ERROR(CheckColumnTags(run, &cursors->column_tags, *table));
  VARVE_RETURN_IF_ERROR(CheckDataFiles(run, &cursors->data_files, table));
  VARVE_RETURN_IF_ERROR(CheckDeleteFiles(run, &cursors->delete_files, *table));
  VARVE_RETURN_IF_ERROR(
      CheckColumnStats(run, &cursors->column_stats, &cursors->file_stats, *table));
  VARVE_RETURN_IF_ERROR(CheckVariantStats(run, &cursors->variant_stats, *table));
  return CheckPartitionValues(run, &cursors->partition_values, *table);
}

}  // namespace

std::span<const CheckedColumn> TableContext::ColumnVersions(int64_t id) const {
  const auto range =
      std::equal_range(columns.begin(), columns.end(), CheckedColumn{.id = id},
                       [](const CheckedColumn& a, const CheckedColumn& b) { return a.id < b.id; });
  return {range.first, range.second};
}

const FileVersion* TableContext::File(int64_t id) const {
  const auto it =
      std::lower_bound(files.begin(), files.end(), id,
                       [](const FileVersion& file, int64_t wanted) { return file.id < wanted; });
  return it == files.end() || it->id != id ? nullptr : &*it;
}

absl::Status CheckTables(VerifyRun* run) {
  CatalogContext catalog;
  VARVE_RETURN_IF_ERROR(ReadCatalogContext(*run, &catalog));
  VARVE_ASSIGN_OR_RETURN(TableCursors cursors, OpenCursors(*run));
  while (true) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<int64_t> id, NextTable(&cursors));
    if (!id.has_value()) {
      return absl::OkStatus();
    }
    TableContext table{.table = *id, .catalog = &catalog};
    VARVE_RETURN_IF_ERROR(CheckTable(run, &cursors, &table));
  }
}

}  // namespace varve
