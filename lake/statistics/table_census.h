// Reads all files and inlined rows of one table. Nothing is read before it is asked for.
//
// Memory: about 100 bytes for each data file of the table.
//
// Thread-safety: as the view. Ownership: borrows all it is made of.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "catalog/commit_view.h"
#include "lake/statistics/column_history.h"
#include "lake/statistics/column_values.h"

namespace varve {

struct TableCounts {
  bool has_rows = false;     // at any snapshot
  int64_t live_rows = 0;     // as DuckDB counts them
  int64_t live_bytes = 0;    // of data files
  int64_t deleted_rows = 0;  // in live files
  int64_t row_id_end = 0;    // as in DataFileFacts
  bool embeds_row_ids = false;
};

class TableCensus {
 public:
  TableCensus(const CommitView* lake, CommitView::Side side, int64_t table,
              const ColumnHistories* columns, const StatisticsScope* scope)
      : lake_(*lake), side_(side), table_(table), columns_(*columns), scope_(*scope) {}

  absl::StatusOr<TableCounts> Count();
  // Much faster, but only live_rows, live_bytes and deleted_rows are complete.
  absl::StatusOr<TableCounts> CountLive() const;
  // Adds every row to each of the columns.
  absl::Status Collect(ValuesByColumn* values);
  // Those of the columns that may hold anything but NULL. Stops as soon as all do.
  absl::StatusOr<std::set<int64_t>> WithValues(const std::set<int64_t>& columns);

 private:
  absl::Status LoadFiles();
  absl::StatusOr<std::vector<RelationRef>> ListInlinedTables() const;
  // `is_done` is asked after each row.
  absl::Status CollectInlined(ValuesByColumn* values, absl::FunctionRef<bool()> is_done) const;
  absl::Status CollectFiles(ColumnValues* values);
  absl::StatusOr<bool> HasValuesInFile(int64_t column) const;

  const CommitView& lake_;
  const CommitView::Side side_;
  const int64_t table_;
  const ColumnHistories& columns_;
  const StatisticsScope& scope_;
  std::optional<absl::flat_hash_map<int64_t, DataFileFacts>> files_;  // by id
};

}  // namespace varve
