#include "lake/inlined_columns.h"

#include <algorithm>
#include <optional>

#include "base/status.h"
#include "base/strings.h"
#include "relations/row_reader.h"

namespace varve {

absl::StatusOr<SchemaVersionBegins> SchemaVersionBegins::Read(const ReadView& view) {
  SchemaVersionBegins versions;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kSchemaVersions, {"table_id", "schema_version"}, {.rows = ScanRows::kAllVersions},
      [&](const RowReader& row) {
        if (row.IsNull(1)) return;
        SnapshotId& begin =
            versions.begins_.try_emplace({row.IntOrNull(0), row.Int(1)}, row.begin()).first->second;
        begin = std::min(begin, row.begin());
      }));
  return versions;
}

std::optional<SnapshotId> SchemaVersionBegins::Of(int64_t table_id, int64_t schema_version) const {
  auto found = begins_.find({table_id, schema_version});
  if (found == begins_.end()) found = begins_.find({std::nullopt, schema_version});
  return found == begins_.end() ? std::nullopt : std::optional(found->second);
}

bool SchemaVersionBegins::IsAfter(int64_t table_id, int64_t schema_version, SnapshotId snapshot,
                                  int64_t reached) const {
  if (reached >= 0 && schema_version >= reached) return schema_version > reached;
  return Of(table_id, schema_version).value_or(0) > snapshot;
}

absl::StatusOr<std::map<int64_t, SnapshotId>> LastColumnChanges(const ReadView& view) {
  std::map<int64_t, SnapshotId> changes;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kColumn, {"table_id"}, {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
        SnapshotId& last = changes[row.Int(0, -1)];
        last = std::max({last, row.begin(), IsCurrent(row.end()) ? 0 : row.end()});
      }));
  return changes;
}

absl::StatusOr<std::vector<InlinedColumn>> ColumnsOfInlinedRows(const ReadView& view,
                                                                int64_t table_id,
                                                                int64_t schema_version,
                                                                const RelationSchema& relation) {
  struct Column {
    int64_t id = 0;
    std::string name;
    SnapshotInterval interval;
  };
  std::vector<Column> columns;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kColumn, {"column_id", "column_name", "parent_column"},
                 {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table_id)}},
                 [&](const RowReader& row) {
                   if (row.IsNull(2) && !row.IsNull(0)) {
                     columns.push_back({.id = row.Int(0),
                                        .name = std::string(row.Text(1)),
                                        .interval = {.begin = row.begin(), .end = row.end()}});
                   }
                 }));
  std::vector<InlinedColumn> found;
  if (columns.empty()) {
    return found;
  }
  VARVE_ASSIGN_OR_RETURN(const SchemaVersionBegins versions, SchemaVersionBegins::Read(view));
  const SnapshotId begin =
      versions.Of(table_id, schema_version)
          .value_or(std::min_element(columns.begin(), columns.end(),
                                     [](const Column& a, const Column& b) {
                                       return a.interval.begin < b.interval.begin;
                                     })
                        ->interval.begin);
  for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
    for (const Column& column : columns) {
      if (relation.in_payload[i] &&
          EqualsIgnoreCase(column.name, relation.columns.column(i).name) &&
          IsVisible(column.interval, begin)) {
        found.push_back({.position = i, .column_id = column.id});
        break;
      }
    }
  }
  return found;
}

}  // namespace varve
