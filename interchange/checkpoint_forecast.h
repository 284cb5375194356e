// The tables that DuckDB's next CHECKPOINT may harm in a catalog that does not correct it.
//
// Thread-safety: free function.
#pragma once

#include <cstdint>
#include <set>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"

namespace varve {

struct CheckpointForecast {
  // It rewrites all their files that have deletes, and then computes their bounds anew, without the
  // rows of earlier snapshots.
  std::set<int64_t> narrowed;
  // It flushes their inlined rows, and merges the new file as if its row ids were consecutive
  // (lake/client/row_id_ranges.h).
  std::set<int64_t> renumbered;
};

// Names only tables whose rows have changed after the snapshot `since`. Without `has_history`, the
// catalog has just the rows that the view shows.
absl::StatusOr<CheckpointForecast> ForecastCheckpoint(const ReadView& view, bool has_history,
                                                      SnapshotId since);

}  // namespace varve
