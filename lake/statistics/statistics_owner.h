// The one owner of ducklake_table_stats, ducklake_table_column_stats and the bounds of files.
//
// DuckDB answers filters, min() and max() from these rows without reading a file,
// and takes row ids from them. The owner keeps four statements true
// (docs/decisions/0037-statistics.md):
//
//   1. A column's bounds and flags allow every live row.
//   2. record_count is at least the number of live rows, and equals it only if the bounds are
//   exact.
//   3. Statistics hold under every type with which a retained snapshot shows the column.
//   4. next_row_id is above every row id.
//
// In a lake that DuckDB 1.5 can attach, the first also holds for every row that a retained snapshot
// shows. In other lakes, the third holds only for the bounds of files (statistics_scope.h).
//
// Rows that satisfy them are left as they are.
//
// Thread-safety: as the view or the transaction.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/row.h"
#include "catalog/commit_view.h"
#include "catalog/row_transaction.h"
#include "lake/statistics/column_values.h"

namespace varve {

struct StatisticsFault {
  enum class Kind : uint8_t {
    kLiveRowsOutside,
    kPastRowsOutside,
    kUnstatedRowsOutside,  // a default, or the values of a file without statistics
    kBoundNotOfType,
    kBoundsReversed,
    kFormerType,
    kMisread,  // float_bounds.h
    kRecordCount,
    kNegativeCount,
    kNextRowId,
    kMissing,  // the table's row of ducklake_table_stats
  };

  Kind kind = Kind::kLiveRowsOutside;
  std::string relation;  // of the row that shows it
  std::string key;
  std::string message;
  bool misleads_readers = true;  // false: DuckDB does not use these statistics
};

struct StatisticsCorrection {
  RelationId relation = 0;
  std::optional<Row> before;            // nullopt: the row is missing
  std::optional<Row> after;             // nullopt: the row must go
  std::vector<StatisticsFault> faults;  // the most serious first

  // The columns in which the two rows differ. Requires: both.
  std::vector<size_t> ChangedColumns() const;
};

// Establishes the statements for one table from all its rows, whatever was true before.
absl::StatusOr<std::vector<StatisticsCorrection>> AssessStatistics(const CommitView& lake,
                                                                   const StatisticsScope& scope,
                                                                   int64_t table);

// The changes after which a table's bounds hold no value that only expired snapshots have shown.
// They have no faults. With `forgets_unordered`, bounds that cannot be computed become unknown.
absl::StatusOr<std::vector<StatisticsCorrection>> FindForgettableBounds(
    const CommitView& lake, const IsShownFunction& is_shown, int64_t table, bool forgets_unordered);

// Who has computed the statistics that a commit writes.
enum class StatisticsAuthor : uint8_t {
  kClient,   // from the stored ones, perhaps from an outdated cache
  kLibrary,  // the same, but from what its caller says of files that replace others
  kBranch,   // without knowing main's
  kExpiry,   // FindForgettableBounds, perhaps at an earlier state
  kUndo,     // nobody has: the commit brings back rows, and leaves the rest to the owner
  kFold,     // nobody has: the commit only moves rows
};

// Keeps the statements true through a commit, if they were before. The cost follows the change,
// except that a table is read where the commit narrows its bounds, lowers its count, changes a type
// or brings back files or columns.
//
// A client's commit without a snapshot is an edit by hand. What the guard refuses in it is not
// corrected, so that its author hears of the mistake.
absl::StatusOr<std::vector<StatisticsCorrection>> KeepStatisticsTrue(
    const Catalog& catalog, const CommitView& commit, const IsShownFunction& is_shown,
    StatisticsAuthor author, bool is_duckdb15);

// The name of the row that a correction changes. nullopt: there is none.
absl::StatusOr<std::optional<std::string>> FindCorrectedRow(const RowTransaction& rows,
                                                            const StatisticsCorrection& correction);

// In an update, sets the columns that the correction changes, and no others.
absl::Status ApplyCorrection(const StatisticsCorrection& correction, RowTransaction* rows);

// nullopt: the table has no counter.
absl::StatusOr<std::optional<int64_t>> ReadNextRowId(const CommitView& commit,
                                                     CommitView::Side side, int64_t table);
// Keeps the row ids below `end` from being given out. Requires: the table has a counter.
absl::Status ReserveRowIds(int64_t table, int64_t end, RowTransaction* rows);

// What the transaction's base retains, and the snapshots that it adds. The list is read only if it
// is needed. Ownership: borrows both.
IsShownFunction ShownAfter(const Catalog& catalog, const RowTransaction& rows);

}  // namespace varve
