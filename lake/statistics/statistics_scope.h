// The rows for which a lake's statistics must hold, and the clients that they must serve.
//
// Thread-safety: as the function that it holds.
#pragma once

#include <functional>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"
#include "mvcc/visibility.h"

namespace varve {

// Tells whether a retained snapshot lies in the interval.
using IsShownFunction = std::function<bool(SnapshotInterval)>;

struct StatisticsScope {
  IsShownFunction is_shown;

  // DuckDB 1.5 may read the lake. It applies a table's statistics to earlier snapshots too,
  // misreads some bounds of floats, and takes a single unknown bound for an empty range. DuckDB 2.0
  // does none of that, so without this flag a table's statistics need only hold for its live rows.
  bool duckdb15_reads = true;

  // DuckDB 1.5 may have written the statistics at hand. Only then are those corrected that are
  // wrong if they come from it, and right if they come from another client.
  bool duckdb15_wrote = true;
};

// Returns the scope for statistics of unknown origin. Both flags are cleared if the lake has the
// version 1.1, which DuckDB 1.5 refuses to attach.
absl::StatusOr<StatisticsScope> ReadStatisticsScope(const CommitView& lake,
                                                    IsShownFunction is_shown);

}  // namespace varve
