#include "interchange/export_inlining.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "interchange/table_names.h"
#include "lake/option_values.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

absl::Status SuspendHarmfulFlush(const ReadView& view, const RelationRef& relation,
                                 const CatalogTarget& target, ExportTableOptions* options) {
  const std::optional<InlinedStorage> storage = target.inlined_storage();
  if (!storage.has_value() || !IsInlinedRowsRelation(*relation)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const bool misplaces,
                         WouldFlushMisplaceDeletes(CommitView(view.state()), relation, *storage));
  if (!misplaces) return absl::OkStatus();
  options->SuspendCompaction(
      ParseInlinedName(relation->name)->table_id,
      "a flush would apply the deletes of its inlined rows to other rows; to avoid that, write "
      "them to files here, by ducklake_flush_inlined_data or 'varve maintenance apply', and export "
      "again (flush-positions)");
  return absl::OkStatus();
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
    // A state has no ended rows.
    if (filter == nullptr)
      VARVE_RETURN_IF_ERROR(SuspendHarmfulFlush(view, relation, target, options));
    const auto& columns = relation->columns.columns();
    const auto reserved = std::ranges::find_if(
        columns, [&](const ColumnSchema& column) { return target.ReservesColumn(column.name); });
    if (reserved == columns.end()) continue;
    const ScanRows exported =
        filter == nullptr ? ScanRows::kAllVersions : ExportFilter::RowsToScan(*relation);
    VARVE_ASSIGN_OR_RETURN(const RowReader rows,
                           RowReader::Open(view, relation, {.rows = exported}));
    if (rows.valid()) {
      VARVE_ASSIGN_OR_RETURN(const std::string table, LastNameOfTable(view, name->table_id));
      return absl::FailedPreconditionError(
          StrCat("table ", ShownName(table), " has inlined rows with the column ",
                 ShownName(reserved->name),
                 ", a name that the target reserves. Run ducklake_flush_inlined_data first; if the "
                 "table was dropped, expire its snapshots"));
    }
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
