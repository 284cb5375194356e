#include "lake/statistics/client_caches.h"

#include <string>

#include "base/mutex.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_listener.h"
#include "catalog/snapshot_counters.h"
#include "lake/altered_columns.h"
#include "lake/table_statistics.h"

namespace varve {
namespace {

// The latest next_file_id that was raised. It is forgotten at a restart, and then the guard refuses
// a writer that has not read the counter again.
class RaisedCounter : public CommitListener {
 public:
  void Set(int64_t sent, int64_t raised) {
    const MutexLock lock(&mutex_);
    sent_ = sent;
    raised_ = raised;
  }
  // Whether `sent` is below `stored` only because that was raised.
  bool Explains(int64_t sent, int64_t stored) const {
    const MutexLock lock(&mutex_);
    return stored == raised_ && sent >= sent_ && sent < stored;
  }
  bool is_empty() const {
    const MutexLock lock(&mutex_);
    return raised_ < 0;
  }

 private:
  mutable Mutex mutex_;
  int64_t sent_ ABSL_GUARDED_BY(mutex_) = -1;
  int64_t raised_ ABSL_GUARDED_BY(mutex_) = -1;
};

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

// While a table or column is dropped, a query of its past caches that it has no statistics.
absl::StatusOr<bool> BringsBackColumn(const CommitView& commit) {
  bool brings_back = false;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kColumn, [&](const VisitedRow& column) {
    if (brings_back || !column.is_live()) return absl::OkStatus();
    bool has_ended = false;
    bool is_live = false;
    VARVE_RETURN_IF_ERROR(commit.ForEachRow(CommitView::Side::kBefore, kColumn,
                                            {column.Key(0), column.Key(1)}, VersionSet::kBoth,
                                            [&](const VisitedRow& earlier) {
                                              (earlier.is_live() ? is_live : has_ended) = true;
                                              return absl::OkStatus();
                                            }));
    brings_back = has_ended && !is_live;
    return absl::OkStatus();
  }));
  return brings_back;
}

}  // namespace

absl::Status InvalidateStatisticsCaches(const Catalog& catalog, RowTransaction* rows) {
  const CommitView commit(rows);
  RaisedCounter& last_raise = catalog.listener<RaisedCounter>();
  VARVE_ASSIGN_OR_RETURN(const bool has_moved, AddsDataFile(commit));
  const bool may_invalidate =
      !has_moved &&
      (commit.Changes(kTableStats) || commit.Changes(kTableColumnStats) || commit.Changes(kColumn));
  if (!may_invalidate && last_raise.is_empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters cached,
                         ReadCounters(commit.before(), commit.before()->last_snapshot));
  if (cached.next_file_id < 0) return absl::OkStatus();

  const SnapshotId last = commit.last_snapshot(CommitView::Side::kAfter);
  const RelationRef snapshots = rows->directory()->FindById(kSnapshot);
  const size_t counter = *snapshots->columns.Find("next_file_id");
  std::string name;
  Row snapshot;
  int64_t sent = -1;
  VARVE_RETURN_IF_ERROR(commit.ForEachRow(CommitView::Side::kAfter, kSnapshot,
                                          {static_cast<int64_t>(last)}, VersionSet::kLive,
                                          [&](const VisitedRow& row) {
                                            sent = row.Int(counter);
                                            name = row.version().handle;
                                            snapshot = Row(row.values());
                                            return absl::OkStatus();
                                          }));
  if (sent != cached.next_file_id && !last_raise.Explains(sent, cached.next_file_id)) {
    last_raise.Set(-1, -1);  // the writer has moved on by itself
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const bool has_other_statistics, WritesOtherStatistics(commit));
  VARVE_ASSIGN_OR_RETURN(const bool has_other_type, ChangesColumnType(commit));
  VARVE_ASSIGN_OR_RETURN(const bool brings_back, BringsBackColumn(commit));
  const bool is_outdated = has_other_statistics || has_other_type || brings_back;
  const int64_t raised = SaturatingSum(cached.next_file_id, is_outdated ? 1 : 0);
  if (raised == sent) return absl::OkStatus();
  last_raise.Set(sent, raised);
  snapshot.Set(counter, Datum::Int64(raised));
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
