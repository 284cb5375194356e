#include "lake/client/raised_schema_version.h"

#include <cstdint>
#include "base/status.h"
#include "catalog/commit_view.h"
#include "catalog/row_changes.h"
#include "catalog/snapshot_counters.h"
#include "lake/client/row_edits.h"
#include "lake/guard/invariants.h"
#include "lake/verify/predicates.h"

namespace varve {

absl::Status RaiseSchemaVersion(RowTransaction* rows) {
  const CommitView commit(rows);
  if (!commit.adds_one_snapshot() || ChangesBuiltinRelations(commit)) return absl::OkStatus();
  for (const RelationId relation : {kColumn, kSchemaVersions, kInlinedDataTables}) {
    if (rows->row_changes().Find(relation) != nullptr) return absl::OkStatus();
  }
  const SnapshotId added = commit.last_snapshot(CommitView::Side::kAfter);
  ChangesMade made;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kSnapshotChanges, [&](const VisitedRow& row) {
    if (row.begin() == added) SummarizeChanges(row.Text("changes_made"), &made);
    return absl::OkStatus();
  }));
  if (!made.schema) return absl::OkStatus();

  const absl::StatusOr<SnapshotCounters> before =
      ReadCounters(commit.before(), commit.last_snapshot(CommitView::Side::kBefore));
  if (absl::IsNotFound(before.status())) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(before.status());
  const int64_t cached = before->schema_version;
  if (cached < 0 || cached == INT64_MAX) return absl::OkStatus();
  RowEdits edits;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kSnapshot, [&](const VisitedRow& row) {
    if (row.begin() == added && row.Int("schema_version") == cached) {
      edits.Update(row, {{"schema_version", Datum::Int64(cached + 1)}});
    }
    return absl::OkStatus();
  }));
  return edits.ApplyTo(rows);
}

}  // namespace varve
