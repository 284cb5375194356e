#include "lake/client/current_inlined_table.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "lake/codec/inlined_value.h"
#include "lake/definitions.h"
#include "lake/inlined_shape.h"
#include "relations/ducklake_version.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

// nullopt: clients inline no rows of such a table.
std::optional<std::vector<ColumnSchema>> ColumnsOfSuccessor(const RelationSchema& outdated,
                                                            const std::vector<ShapeColumn>& shape) {
  std::vector<ColumnSchema> columns = outdated.columns.columns();
  columns.resize(kInlinedColumnNames.size());
  // The library and importers of other databases keep values in their own types.
  const bool has_postgres_types = columns.front().declared_type == "bigint";
  for (const ShapeColumn& column : shape) {
    if (column.prevents_inlining()) return std::nullopt;
    if (column.parent >= 0) continue;
    const bool is_taken = std::ranges::any_of(columns, [&](const ColumnSchema& other) {
      return EqualsIgnoreCase(other.name, column.name);
    });
    if (is_taken) return std::nullopt;
    ColumnSchema& added = columns.emplace_back();
    added.name = column.name;
    if (has_postgres_types) added.declared_type = PostgresTypeOfInlined(column.type);
    added.type =
        has_postgres_types ? TypeFromDeclaration(added.declared_type) : TypeOfColumn(column.type);
  }
  return columns;
}

absl::Status AddCurrentInlinedTable(int64_t table, int64_t version, RowTransaction* rows) {
  const CommitView commit(rows);
  int64_t newest = -1;
  VARVE_RETURN_IF_ERROR(commit.ForEachRow(CommitView::Side::kAfter, kInlinedDataTables, {table},
                                          VersionSet::kLive, [&](const VisitedRow& listing) {
                                            newest = std::max(newest, listing.Key(1));
                                            return absl::OkStatus();
                                          }));
  if (newest < 0 || newest >= version) return absl::OkStatus();
  const RelationRef outdated = rows->FindRelation(InlinedDataName(table, newest));
  if (outdated == nullptr || !outdated->end_column.has_value()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const InlinedShape shape, FindInlinedShape(commit, table, newest));
  if (shape.current.empty() || shape.made_for == shape.current) return absl::OkStatus();
  std::optional<std::vector<ColumnSchema>> columns = ColumnsOfSuccessor(*outdated, shape.current);
  const std::string name = InlinedDataName(table, version);
  if (!columns.has_value() || rows->FindRelation(name) != nullptr) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(rows->CreateRelation(name, *std::move(columns), {}).status());
  const RelationRef listings = rows->directory()->FindById(kInlinedDataTables);
  const Row listing = RowWith(*listings, {{"table_id", Datum::Int64(table)},
                                          {"table_name", Datum::Bytes(name)},
                                          {"schema_version", Datum::Int64(version)}});
  return rows->Insert(listings, listing.values());
}

}  // namespace

absl::Status AddCurrentInlinedTables(RowTransaction* rows) {
  const CommitView commit(rows);
  const SnapshotId last = commit.last_snapshot(CommitView::Side::kBefore);
  std::map<int64_t, int64_t> versions;  // by table
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kSchemaVersions, [&](const VisitedRow& row) {
    if (row.Key(0) >= 0 && row.begin() > last) {
      versions[row.Key(0)] = std::max(versions[row.Key(0)], row.Key(1));
    }
    return absl::OkStatus();
  }));
  for (const auto& [table, version] : versions) {
    VARVE_RETURN_IF_ERROR(AddCurrentInlinedTable(table, version, rows));
  }
  return absl::OkStatus();
}

}  // namespace varve
