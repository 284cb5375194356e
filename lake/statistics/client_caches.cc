#include "lake/statistics/client_caches.h"

#include <string>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/snapshot_counters.h"
#include "lake/altered_columns.h"
#include "lake/table_statistics.h"

namespace varve {
namespace {

// Heal may remove rows that nobody reads.
absl::StatusOr<bool> WritesOtherStatistics(const CommitView& commit) {
  bool differs = false;
  for (const RelationId relation : {kTableStats, kTableColumnStats}) {
    VARVE_RETURN_IF_ERROR(
        commit.ForEachChange(relation, [&](const VisitedRow* /*before*/, const VisitedRow* after) {
          differs |= after != nullptr || commit.adds_snapshot();
          return absl::OkStatus();
        }));
  }
  return differs;
}

// Its id is new, so the counter has risen. Reads nothing.
absl::StatusOr<bool> AddsDataFile(const CommitView& commit) {
  bool adds = false;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDataFile, [&](const VisitedRow& file) {
    adds |= file.begin() > commit.last_snapshot(CommitView::Side::kBefore);
    return absl::OkStatus();
  }));
  return adds;
}

// The cache holds bounds as values of the type that the column had.
absl::StatusOr<bool> ChangesColumnType(const CommitView& commit) {
  bool differs = false;
  VARVE_RETURN_IF_ERROR(
      ForEachAlteredColumn(commit, [&](const VisitedRow& before, const VisitedRow& after) {
        differs |= before.Text("column_type") != after.Text("column_type");
      }));
  return differs;
}

}  // namespace

absl::Status InvalidateStatisticsCaches(RowTransaction* rows) {
  const CommitView commit(rows);
  if (!commit.Changes(kTableStats) && !commit.Changes(kTableColumnStats) &&
      !commit.Changes(kColumn)) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const bool has_moved, AddsDataFile(commit));
  if (has_moved) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters cached,
                         ReadCounters(commit.before(), commit.before()->last_snapshot));
  if (cached.next_file_id < 0) return absl::OkStatus();

  const SnapshotId last = commit.last_snapshot(CommitView::Side::kAfter);
  const RelationRef snapshots = rows->directory()->FindById(kSnapshot);
  const size_t counter = *snapshots->columns.Find("next_file_id");
  std::string name;
  Row snapshot;
  VARVE_RETURN_IF_ERROR(commit.ForEachRow(CommitView::Side::kAfter, kSnapshot,
                                          {static_cast<int64_t>(last)}, VersionSet::kLive,
                                          [&](const VisitedRow& row) {
                                            if (row.Int(counter) == cached.next_file_id) {
                                              name = row.version().handle;
                                              snapshot = Row(row.values());
                                            }
                                            return absl::OkStatus();
                                          }));
  if (name.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const bool has_other_statistics, WritesOtherStatistics(commit));
  VARVE_ASSIGN_OR_RETURN(const bool has_other_type, ChangesColumnType(commit));
  if (!has_other_statistics && !has_other_type) return absl::OkStatus();
  snapshot.Set(counter, Datum::Int64(SaturatingSum(cached.next_file_id, 1)));
  return rows->Update(snapshots, {.handle = name, .begin = last}, snapshot.values());
}

absl::Status CheckCountersAreCurrent(const CommitView& commit) {
  const ReadView& base = commit.transaction().base();
  const SnapshotId last = base.last_snapshot();
  if (!commit.adds_snapshot() || commit.before()->csn == base.csn() ||
      commit.before()->last_snapshot != last) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters read, ReadCounters(base.state(), last));
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters now, ReadCounters(commit.before(), last));
  if (read == now) return absl::OkStatus();
  return absl::AbortedError(
      StrCat("could not serialize access due to concurrent update: the counters of snapshot ", last,
             " were changed by another transaction"));
}

}  // namespace varve
