#include "lake/guard/bucket_rule.h"

#include <cstdint>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "lake/guard/violation.h"

namespace varve {
namespace {

absl::StatusOr<bool> IsLivePartitioning(const CommitView& commit, CommitView::Side side,
                                        int64_t id) {
  return commit.AnyRow(side, kPartitionInfo, {id}, VersionSet::kLive,
                       [](const VisitedRow&) { return true; });
}

// Whether the table had the same key in the same place, so that its files have the values.
absl::StatusOr<bool> KeepsPartitionKey(const CommitView& commit, const VisitedRow& key) {
  std::vector<int64_t> partitionings;
  VARVE_RETURN_IF_ERROR(commit.ForEachRow(
      CommitView::Side::kBefore, kPartitionColumn, {}, VersionSet::kLive,
      [&](const VisitedRow& earlier) {
        if (earlier.Key(1) == key.Key(1) && earlier.Int("table_id") == key.Int("table_id") &&
            earlier.Int("column_id") == key.Int("column_id") &&
            earlier.Text("transform") == key.Text("transform")) {
          partitionings.push_back(earlier.Key(0));
        }
        return absl::OkStatus();
      }));
  for (const int64_t id : partitionings) {
    VARVE_ASSIGN_OR_RETURN(const bool is_live,
                           IsLivePartitioning(commit, CommitView::Side::kBefore, id));
    if (is_live) return true;
  }
  return false;
}

absl::StatusOr<bool> HasRowsOutside(const CommitView& commit, int64_t table, int64_t partitioning) {
  VARVE_ASSIGN_OR_RETURN(
      bool has_rows, commit.AnyRow(CommitView::Side::kAfter, kDataFile, {table}, VersionSet::kLive,
                                   [&](const VisitedRow& file) {
                                     return file.Int("partition_id") != partitioning &&
                                            file.Int("record_count") != 0;
                                   }));
  const SnapshotId before = commit.last_snapshot(CommitView::Side::kBefore);
  VARVE_RETURN_IF_ERROR(commit.ForEachRow(
      CommitView::Side::kAfter, kInlinedDataTables, {table}, VersionSet::kLive,
      [&](const VisitedRow& entry) -> absl::Status {
        const RelationRef inlined =
            commit.relations(CommitView::Side::kAfter).FindByName(entry.Text("table_name"));
        if (has_rows || inlined == nullptr) return absl::OkStatus();
        VARVE_ASSIGN_OR_RETURN(
            has_rows, commit.AnyRow(CommitView::Side::kAfter, inlined->id, {}, VersionSet::kLive,
                                    [&](const VisitedRow& row) { return row.begin() <= before; }));
        return absl::OkStatus();
      }));
  return has_rows;
}

}  // namespace

absl::Status CheckBucketsHoldAllRows(const CommitView& commit) {
  if (!commit.adds_snapshot() || !commit.Changes(kPartitionColumn) ||
      commit.relations(CommitView::Side::kBefore).FindById(kSnapshot)->absent) {
    return absl::OkStatus();
  }
  return commit.ForEachWritten(kPartitionColumn, [&](const VisitedRow& key) -> absl::Status {
    if (!AsciiStrToLower(key.Text("transform")).starts_with("bucket")) return absl::OkStatus();
    const int64_t table = key.Int("table_id");
    VARVE_ASSIGN_OR_RETURN(const bool is_live,
                           IsLivePartitioning(commit, CommitView::Side::kAfter, key.Key(0)));
    VARVE_ASSIGN_OR_RETURN(const bool is_kept, KeepsPartitionKey(commit, key));
    if (!is_live || is_kept) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, HasRowsOutside(commit, table, key.Key(0)));
    if (!has_rows) return absl::OkStatus();
    return InvalidCommit("bucket-over-rows",
                         StrCat("table ", table,
                                " has rows from before its bucket partitioning, which DuckDB's "
                                "filters would miss; partition an empty table and copy the rows"));
  });
}

}  // namespace varve
