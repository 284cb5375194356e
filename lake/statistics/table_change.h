// What a commit does to the rows of each table, as far as statistics depend on it.
//
// Cost: the changed rows and the table's columns; also the table's deletes if a live file ends.
//
// Thread-safety: as the view.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"
#include "lake/statistics/column_history_cache.h"
#include "lake/statistics/column_values.h"

namespace varve {

struct TableChange {
  ColumnHistories columns;  // after the commit
  ValuesByColumn added;     // of each leaf, in the files and inlined rows that the commit writes
  // Columns whose stored values count for the first time, or differently: the column is new, is
  // back, or has another type; or stored files are back or have other statistics.
  std::set<int64_t> unsettled;
  std::set<int64_t> retyped;  // by this commit
  bool removes_files = false;
  bool adds_deletes =
      false;  // to data files; a flush also does so for rows that were deleted before
  // Rows that begin with the commit. A flush or a merge only moves older ones.
  int64_t new_rows = 0;
  int64_t live_rows_gained = 0;  // net
  int64_t row_id_end = 0;        // of the rows that it writes, as in DataFileFacts
};

// By table. Left out are tables that only lose rows and keep their statistics: those stay true.
absl::StatusOr<std::map<int64_t, TableChange>> ReadTableChanges(const CommitView& commit,
                                                                const StatisticsScope* scope,
                                                                ColumnHistoryCache* cache);

}  // namespace varve
