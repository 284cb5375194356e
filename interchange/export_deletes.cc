#include "interchange/export_deletes.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {

absl::Status ExportDeletes::PlanTable(const ReadView& view, int64_t table,
                                      const RelationRef& inlined, const DeleteReader& read,
                                      ExportTableOptions* options) {
  std::set<int64_t> with_inlined;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, inlined, {"file_id"}, {.rows = ScanRows::kAllVersions},
                                   [&](const RowReader& row) { with_inlined.insert(row.Int(0)); }));
  if (with_inlined.empty()) return absl::OkStatus();
  const ScanOptions of_table{.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table)}};
  std::map<int64_t, SnapshotId> ends;  // of those data files
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kDataFile, {"data_file_id"}, of_table, [&](const RowReader& row) {
        if (with_inlined.contains(row.Int(0))) ends[row.Int(0)] = row.end();
      }));
  std::map<int64_t, SnapshotId> last_replaced;  // by data file
  const auto classify = [&](const RowReader& row) {
    const auto file = ends.find(row.Int(0));
    if (file == ends.end() || IsCurrent(row.end())) return;
    if (row.end() >= file->second) {
      reopened_.insert(row.Int(1));
    } else {
      last_replaced[file->first] = std::max(last_replaced[file->first], row.end());
    }
  };
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kDeleteFile, {"data_file_id", "delete_file_id"}, of_table, classify));
  SnapshotId first_safe = 0;
  absl::Status obstacle;
  for (const auto& [file, replaced_at] : last_replaced) {
    auto deletes = read ? read(table, file) : absl::UnimplementedError("files are not read");
    if (deletes.ok()) {
      inlined_files_.insert(file);
      inlined_[inlined->id][file] = *std::move(deletes);
    } else {
      first_safe = std::max(first_safe, replaced_at);
      obstacle.Update(deletes.status());
    }
  }
  if (!obstacle.ok()) {
    options->SuspendCompaction(
        table, StrCat("a flush would show rows twice before snapshot ", first_safe,
                      ", because delete files could not be read (", MessageOf(obstacle),
                      "); before you switch it on, expire the earlier snapshots"));
  }
  return absl::OkStatus();
}

absl::StatusOr<ExportDeletes> ExportDeletes::Plan(const ReadView& view, const DeleteReader& read,
                                                  ExportTableOptions* options) {
  ExportDeletes deletes;
  for (const RelationRef& relation : view.relations().relations()) {
    const std::optional<InlinedName> name = ParseInlinedName(relation->name);
    if (!name.has_value() || !IsInlinedDeletesRelation(*relation)) continue;
    VARVE_RETURN_IF_ERROR(deletes.PlanTable(view, name->table_id, relation, read, options));
  }
  return deletes;
}

bool ExportDeletes::Adapt(const RelationSchema& relation, std::span<Datum> row) const {
  const auto is_in = [&](const std::set<int64_t>& ids, std::string_view column) {
    const Datum& id = row[*relation.columns.Find(column)];
    return !id.is_null() && ids.contains(id.int64_value());
  };
  if (relation.id != kDeleteFile) {
    return !inlined_.contains(relation.id) || !is_in(inlined_files_, "file_id");
  }
  if (is_in(reopened_, "delete_file_id")) row[*relation.end_column] = Datum();
  return !is_in(inlined_files_, "data_file_id");
}

absl::Status ExportDeletes::ForEachAddedRow(
    const RelationSchema& relation,
    absl::FunctionRef<absl::Status(std::span<const Datum>)> visit) const {
  const auto files = inlined_.find(relation.id);
  if (files == inlined_.end()) return absl::OkStatus();
  std::vector<Datum> row(relation.columns.num_columns());
  const auto cell = [&](std::string_view name) -> Datum& {
    return row[*relation.columns.Find(name)];
  };
  for (const auto& [file, deletes] : files->second) {
    cell("file_id") = Datum::Int64(file);
    for (const auto& [position, snapshot] : deletes) {
      cell("row_id") = Datum::Int64(position);
      cell("begin_snapshot") = Datum::Int64(snapshot);
      VARVE_RETURN_IF_ERROR(visit(row));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
