#include "lake/client/inlined_schema_version.h"

#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "catalog/snapshot_counters.h"

namespace varve {
namespace {

// The first of the commit's snapshots that has reached the schema version. One snapshot raises the
// version once for each inlined table that it creates, so it may have a higher one.
absl::StatusOr<std::optional<SnapshotId>> FirstSnapshotOf(const CommitView& commit,
                                                          int64_t schema_version) {
  const SnapshotId last = commit.last_snapshot(CommitView::Side::kBefore);
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters before, ReadCounters(commit.before(), last));
  std::optional<SnapshotId> first;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kSnapshot, [&](const VisitedRow& snapshot) {
    const int64_t reached = snapshot.Int("schema_version");
    const bool is_first = reached == schema_version ||
                          (reached > schema_version && schema_version > before.schema_version);
    if (is_first && snapshot.begin() > last && !first.has_value()) first = snapshot.begin();
    return absl::OkStatus();
  }));
  return first;
}

// With the schema version of the commit's one snapshot.
absl::Status AddNewTables(const CommitView& commit, std::set<std::pair<int64_t, int64_t>>* tables) {
  const auto before =
      ReadCounters(commit.before(), commit.last_snapshot(CommitView::Side::kBefore));
  if (!before.ok()) return absl::IsNotFound(before.status()) ? absl::OkStatus() : before.status();
  return commit.ForEachWritten(kSnapshot, [&](const VisitedRow& snapshot) {
    const int64_t version = snapshot.Int("schema_version");
    return commit.ForEachWritten(kTable, [&](const VisitedRow& table) {
      if (table.is_live() && table.Key(0) >= before->next_catalog_id &&
          version > before->schema_version)
        tables->emplace(table.Key(0), version);
      return absl::OkStatus();
    });
  });
}

}  // namespace

absl::Status AddInlinedSchemaVersions(RowTransaction* rows) {
  const CommitView commit(rows);
  const RelationRef versions = rows->directory()->FindById(kSchemaVersions);
  const size_t table_column = *versions->columns.Find("table_id");
  // Catalogs from before DuckLake 1.0 have one row for all tables, and a new lake has no history.
  if (!commit.adds_snapshot() || versions->absent || versions->IsAbsentColumn(table_column) ||
      commit.relations(CommitView::Side::kBefore).FindById(kSnapshot)->absent) {
    return absl::OkStatus();
  }
  std::set<std::pair<int64_t, int64_t>> listed;  // tables and schema versions
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kInlinedDataTables, [&](const VisitedRow& row) {
    if (row.Key(0) >= 0 && row.Key(1) >= 0) listed.emplace(row.Key(0), row.Key(1));
    return absl::OkStatus();
  }));
  if (commit.adds_one_snapshot() && !commit.Changes(kSchemaVersions))
    VARVE_RETURN_IF_ERROR(AddNewTables(commit, &listed));
  for (const auto& [table, version] : listed) {
    VARVE_ASSIGN_OR_RETURN(
        const bool has_row,
        commit.AnyRow(CommitView::Side::kAfter, kSchemaVersions, {table, version},
                      VersionSet::kLive, [](const VisitedRow&) { return true; }));
    if (has_row) continue;
    VARVE_ASSIGN_OR_RETURN(const std::optional<SnapshotId> begin, FirstSnapshotOf(commit, version));
    if (!begin.has_value()) continue;
    Row row(versions->columns.num_columns());
    row.Set(table_column, Datum::Int64(table));
    row.Set(*versions->columns.Find("schema_version"), Datum::Int64(version));
    row.Set(*versions->begin_column, Datum::Int64(static_cast<int64_t>(*begin)));
    VARVE_RETURN_IF_ERROR(rows->Insert(versions, row.values()));
  }
  return absl::OkStatus();
}

}  // namespace varve
