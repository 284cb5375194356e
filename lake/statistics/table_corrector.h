// Works out the corrections of one table's statistics. Private to lake/statistics.
//
// Thread-safety: as the view. Ownership: borrows all it is made of.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "lake/statistics/statistics_owner.h"
#include "lake/statistics/table_census.h"
#include "lake/statistics/table_change.h"

namespace varve {

// Call one of the public methods, once.
class TableCorrector {
 public:
  TableCorrector(const CommitView* lake, const StatisticsScope* scope, int64_t table,
                 const ColumnHistories* columns, std::vector<StatisticsCorrection>* corrections);

  absl::Status FromScratch();
  absl::Status Narrow(bool forgets_unordered);
  // Requires: `columns` are those of the change.
  absl::Status After(const TableChange& change, StatisticsAuthor author);

 private:
  using Kind = StatisticsFault::Kind;

  struct Stored {
    std::optional<Row> counts;
    std::map<int64_t, Row> columns;  // of leaves, by id
  };
  absl::StatusOr<Stored> ReadStored() const;  // after the commit
  // The same before the commit, by point reads: a scan steps over the many values that these rows
  // have had since the last flush.
  absl::StatusOr<Stored> ReadStoredBefore() const;
  // The same after the commit, without reading the row store again.
  absl::StatusOr<Stored> WithChanges(Stored stored) const;
  void Keep(const VisitedRow& row, Stored* stored) const;

  // --- Bounds (bounds_corrections.cc) ---

  // Those of the table, or those of files that may be of an earlier type.
  bool HasStatisticsToCheck(int64_t column) const;
  // Takes a census of those of the columns that have none yet.
  absl::Status Scan(const std::set<int64_t>& columns);
  // Returns the unsettled columns but for the retyped ones whose correction does not depend on
  // their rows.
  std::set<int64_t> SettleWidenedColumns(const TableChange& change, StatisticsAuthor author);
  std::set<int64_t> ColumnsToScan(std::set<int64_t> unsettled, const TableChange& change,
                                  const Stored& before) const;
  // What the columns with statistics may have held before the commit, other than scanned ones.
  absl::StatusOr<std::map<int64_t, PossibleValues>> FindFormerValues(const TableChange& change,
                                                                     const Stored& before,
                                                                     StatisticsAuthor author);
  // Returns whether the bounds are exact if they were before and no row was lost.
  absl::StatusOr<bool> CorrectBounds(const TableChange& change, const Stored& before,
                                     StatisticsAuthor author);
  // Whether the column can have the row again that it may have lost with a change of its type.
  bool RegainsStatistics(const ColumnHistory& column, const TableChange& change) const;
  // These also change `stored_`.
  void AddColumn(const ColumnValues& values);
  // Removes the column's row if the values forbid it. Returns whether there is one now.
  bool KeepRowIfAllowed(const ColumnValues& values);
  void CorrectColumn(const ColumnValues& values, Row after);
  void CorrectFiles(const ColumnValues& values);
  // For a type whose bounds cannot be compared here. `before`: null if the column had no row.
  absl::Status ForgetUnorderedBounds(const ColumnHistory& column, const TableChange& change,
                                     const Row* before, StatisticsAuthor author, Row* after);
  Row Covering(const ColumnValues& values, const PossibleValues& needed, bool fills_unknown) const;
  // The bounds from which DuckDB may answer min() and max(); nullopt: it reads the files.
  std::optional<PossibleValues> AnswersOf(int64_t column) const;
  absl::StatusOr<bool> AreBoundsExact(const TableCounts& counts);

  // --- Counts (count_corrections.cc) ---

  void SetCount(size_t column, int64_t value, Kind kind, std::string message);
  void RaiseNextRowId(int64_t least);
  int64_t FirstFreeRowId(const TableCounts& counts) const;
  absl::Status AddMissingCounts(int64_t next_row_id);
  // `may_scan`: whether it is worth reading all bounds to find that they are exact.
  absl::Status CorrectRecordCount(const TableCounts& counts, bool may_scan);
  absl::Status CorrectCountsFromScratch();
  absl::Status CorrectCounts(const TableChange& change, const Stored& before,
                             StatisticsAuthor author, bool keeps_exact);

  const CommitView& lake_;
  const StatisticsScope& scope_;
  const int64_t table_;
  const ColumnHistories& columns_;
  std::vector<StatisticsCorrection>& corrections_;
  TableCensus census_;
  TableCensus census_before_;
  bool is_hand_edit_ = false;
  bool follows_expiry_ = false;
  bool has_corrected_bounds_ = false;
  bool is_exactness_in_doubt_ = false;  // AreBoundsExact could neither prove nor refute it
  Stored stored_;                       // after the commit, with the corrections so far
  ValuesByColumn scanned_;              // by the census
};

}  // namespace varve
