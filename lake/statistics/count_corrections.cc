// Statements 2 and 4 of statistics_owner.h: a table's row of ducklake_table_stats.
//
// The surplus of record_count over the live rows tells DuckDB that the bounds are not exact. A
// commit that leaves the surplus larger is safe whatever it does to the bounds.

#include <algorithm>
#include <cassert>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "lake/statistics/statistics_rows.h"
#include "lake/statistics/table_corrector.h"
#include "lake/table_statistics.h"

namespace varve {
namespace {

// NULL is -1.
int64_t CountIn(const Row& counts, size_t column) {
  return counts[column].is_null() ? -1 : counts[column].int64_value();
}

// Above the live rows. DuckDB 2.0 subtracts all rows of a file that it empties, the deleted ones
// too, and fails if the count is too low for that.
int64_t InexactCount(const TableCounts& counts) {
  return SaturatingSum(counts.live_rows, std::max<int64_t>(counts.deleted_rows, 1));
}

StatisticsFault FaultOfCounts(int64_t table, StatisticsFault::Kind kind, std::string message) {
  return {.kind = kind,
          .relation = BuiltinRelationById(kTableStats)->name,
          .key = StrCat("table_id=", table),
          .message = std::move(message)};
}

}  // namespace

void TableCorrector::SetCount(size_t column, int64_t value, Kind kind, std::string message) {
  assert(stored_.counts.has_value() && value >= 0);
  const Row before = *stored_.counts;
  stored_.counts->Set(column, Datum::Int64(value));
  if (before == *stored_.counts) return;
  corrections_.push_back({.relation = kTableStats,
                          .before = before,
                          .after = stored_.counts,
                          .faults = {FaultOfCounts(table_, kind, std::move(message))}});
}

void TableCorrector::RaiseNextRowId(int64_t least) {
  if (CountIn(*stored_.counts, table_stats::kNextRowId) >= least) return;
  SetCount(table_stats::kNextRowId, least, Kind::kNextRowId, "row ids in use would be reused");
}

// Merged, flushed and rewritten files hold their row ids themselves. Without the table's counter
// only their history limits them: no snapshot is taken to use more than 2^32 ids on average.
int64_t TableCorrector::FirstFreeRowId(const TableCounts& counts) const {
  if (!counts.embeds_row_ids) return counts.row_id_end;
  constexpr SnapshotId kMostSnapshots = 1 << 27;  // DuckDB's provisional row ids begin at 10^18
  const SnapshotId snapshots =
      std::min(lake_.last_snapshot(CommitView::Side::kBefore) + 1, kMostSnapshots);
  return std::max(counts.row_id_end, static_cast<int64_t>(snapshots << 32));
}

absl::Status TableCorrector::AddMissingCounts(int64_t next_row_id) {
  assert(!stored_.counts.has_value());
  if (!IsLiveTable(columns_)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const TableCounts counts, census_.Count());
  if (!counts.has_rows) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const bool is_exact, AreBoundsExact(counts));
  Row row(lake_.relations(CommitView::Side::kAfter).FindById(kTableStats)->columns.num_columns());
  row.Set(0, Datum::Int64(table_));
  row.Set(table_stats::kRecordCount,
          Datum::Int64(is_exact ? counts.live_rows : InexactCount(counts)));
  row.Set(table_stats::kNextRowId, Datum::Int64(std::max(next_row_id, counts.row_id_end)));
  row.Set(table_stats::kFileSize, Datum::Int64(counts.live_bytes));
  corrections_.push_back(
      {.relation = kTableStats,
       .after = std::move(row),
       .faults = {FaultOfCounts(table_, Kind::kMissing,
                                "the table has rows, whose ids would be reused")}});
  return absl::OkStatus();
}

absl::Status TableCorrector::CorrectRecordCount(const TableCounts& counts, bool may_scan) {
  const Datum& stored = (*stored_.counts)[table_stats::kRecordCount];
  if (stored.is_null() || stored.int64_value() > counts.live_rows) return absl::OkStatus();
  const int64_t record_count = stored.int64_value();
  bool is_exact = false;
  if (may_scan) {
    VARVE_ASSIGN_OR_RETURN(is_exact, AreBoundsExact(counts));
  }
  const bool is_low = record_count < counts.live_rows;
  if (is_exact && !is_low) return absl::OkStatus();
  SetCount(table_stats::kRecordCount, is_exact ? counts.live_rows : InexactCount(counts),
           record_count < 0 ? Kind::kNegativeCount : Kind::kRecordCount,
           StrCat("record_count is ", is_low ? "below" : "equal to", " the ", counts.live_rows,
                  " live rows; DuckDB ",
                  is_low                  ? "may take the bounds for exact after a delete"
                  : has_corrected_bounds_ ? "would take the corrected bounds for exact"
                                          : "takes the bounds for exact, and they are not"));
  corrections_.back().faults.front().misleads_readers =
      !is_low && !has_corrected_bounds_ && !is_exactness_in_doubt_;
  return absl::OkStatus();
}

absl::Status TableCorrector::CorrectCountsFromScratch() {
  VARVE_ASSIGN_OR_RETURN(const TableCounts counts, census_.Count());
  if (!stored_.counts.has_value()) return AddMissingCounts(FirstFreeRowId(counts));
  if (CountIn(*stored_.counts, table_stats::kNextRowId) < counts.row_id_end) {
    RaiseNextRowId(FirstFreeRowId(counts));
  }
  if (const Datum& size = (*stored_.counts)[table_stats::kFileSize];
      !size.is_null() && size.int64_value() < 0) {
    SetCount(table_stats::kFileSize, counts.live_bytes, Kind::kNegativeCount,
             "it is the size of the live files");
  }
  // No reader asks for the minimum of a dropped table, and an undrop counts it again.
  const bool matters =
      IsLiveTable(columns_) || CountIn(*stored_.counts, table_stats::kRecordCount) < 0;
  return matters ? CorrectRecordCount(counts, /*may_scan=*/true) : absl::OkStatus();
}

absl::Status TableCorrector::CorrectCounts(const TableChange& change, const Stored& before,
                                           StatisticsAuthor author, bool keeps_exact) {
  if (!is_hand_edit_) {
    int64_t next_row_id = before.counts ? CountIn(*before.counts, table_stats::kNextRowId) : -1;
    if (next_row_id < 0) {
      VARVE_ASSIGN_OR_RETURN(const TableCounts earlier, census_before_.Count());
      next_row_id = FirstFreeRowId(earlier);
    }
    next_row_id = std::max(next_row_id, change.row_id_end);
    if (!stored_.counts.has_value()) return AddMissingCounts(next_row_id);
    RaiseNextRowId(next_row_id);
  }
  if (!stored_.counts.has_value() || !IsLiveTable(columns_)) return absl::OkStatus();
  const int64_t record_count = CountIn(*stored_.counts, table_stats::kRecordCount);
  if (is_hand_edit_ && record_count < 0) return absl::OkStatus();

  const int64_t old_count = before.counts ? CountIn(*before.counts, table_stats::kRecordCount) : -1;
  const int64_t same_surplus = SaturatingSum(old_count, change.live_rows_gained);
  const bool only_appends = change.live_rows_gained == change.new_rows && !change.adds_deletes;
  const bool is_safe =
      old_count >= 0 && (record_count > same_surplus ||
                         (record_count == same_surplus && only_appends && keeps_exact));
  const bool is_by_server = author == StatisticsAuthor::kUndo || author == StatisticsAuthor::kFold;
  const bool counts_size = is_by_server && (change.new_rows > 0 || change.live_rows_gained >= 0);
  if (is_safe && !counts_size) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const TableCounts counts, census_.CountLive());
  if (counts_size) {
    SetCount(table_stats::kFileSize, counts.live_bytes, Kind::kRecordCount,
             "it is the size of the live files");
    if (counts.deleted_rows > 0 && record_count >= 0 && record_count < InexactCount(counts)) {
      SetCount(table_stats::kRecordCount, InexactCount(counts), Kind::kRecordCount,
               "it includes the deleted rows of live files");
    }
  }
  // A restore and a retraction hold the commit lock, and claim no exactness.
  return CorrectRecordCount(counts, /*may_scan=*/!is_by_server);
}

}  // namespace varve
