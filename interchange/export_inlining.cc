#include "interchange/export_inlining.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "lake/option_values.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

absl::Status RefuseInlinedRows(const ReadView& view, int64_t table, std::string_view column) {
  std::string name;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kTable, {"table_name"},
                 {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table)}},
                 [&](const RowReader& row) { name = row.Text(0); }));
  return absl::FailedPreconditionError(
      StrCat("table ", ShownName(name), " has inlined rows with the column ", ShownName(column),
             ", a name that the target reserves. Run ducklake_flush_inlined_data first; if the "
             "table was dropped, expire its snapshots"));
}

}  // namespace

absl::StatusOr<ExportInlining> ExportInlining::Plan(const ReadView& view,
                                                    const CatalogTarget& target,
                                                    const ExportFilter* filter) {
  ExportInlining inlining;
  for (const RelationRef& relation : view.relations().relations()) {
    const std::optional<InlinedName> name = ParseInlinedName(relation->name);
    if (!name.has_value() || (filter != nullptr && !filter->KeepsRelation(*relation))) continue;
    const auto& columns = relation->columns.columns();
    const auto reserved = std::ranges::find_if(
        columns, [&](const ColumnSchema& column) { return target.ReservesColumn(column.name); });
    if (reserved == columns.end()) continue;
    const ScanRows exported =
        filter == nullptr ? ScanRows::kAllVersions : ExportFilter::RowsToScan(*relation);
    VARVE_ASSIGN_OR_RETURN(const RowReader rows,
                           RowReader::Open(view, relation, {.rows = exported}));
    if (rows.valid()) return RefuseInlinedRows(view, name->table_id, reserved->name);
    inlining.omitted_.insert(relation->name);
    inlining.tables_.insert(name->table_id);
  }
  return inlining;
}

bool ExportInlining::KeepsRow(const RelationSchema& relation, std::span<const Datum> row) const {
  if (omitted_.empty()) return true;
  const auto cell = [&](std::string_view name) { return row[*relation.columns.Find(name)]; };
  if (relation.id == kInlinedDataTables) {
    return cell("table_name").is_null() || !omitted_.contains(cell("table_name").bytes());
  }
  return relation.id != kMetadata || cell("key") != Datum::Bytes(kInliningOption) ||
         cell("scope_id").is_null() || !tables_.contains(cell("scope_id").int64_value());
}

absl::Status ExportInlining::ForEachAddedRow(
    const RelationSchema& relation,
    absl::FunctionRef<absl::Status(std::span<const Datum>)> visit) const {
  if (relation.id != kMetadata) return absl::OkStatus();
  std::vector<Datum> row(relation.columns.num_columns());
  const auto cell = [&](std::string_view name) -> Datum& {
    return row[*relation.columns.Find(name)];
  };
  for (const int64_t table : tables_) {
    cell("key") = Datum::Bytes(kInliningOption);
    cell("value") = Datum::Bytes("0");
    cell("scope") = Datum::Bytes("table");
    cell("scope_id") = Datum::Int64(table);
    VARVE_RETURN_IF_ERROR(visit(row));
  }
  return absl::OkStatus();
}

}  // namespace varve
