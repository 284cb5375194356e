#include "interchange/export_inlining.h"

#include <algorithm>
#include <optional>
#include <string_view>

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
                                                    const ExportFilter* filter,
                                                    ExportTableOptions* options) {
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
    options->Set(name->table_id, kInliningOption, "0");
  }
  return inlining;
}

bool ExportInlining::KeepsRow(const RelationSchema& relation, std::span<const Datum> row) const {
  if (relation.id != kInlinedDataTables) return true;
  const Datum& name = row[*relation.columns.Find("table_name")];
  return name.is_null() || !omitted_.contains(name.bytes());
}

}  // namespace varve
