// The ended delete files that DuckDB's flush of inlined deletes would overlook in an export. It
// would write a second one for the same snapshots, and these would show the data file twice. A
// server corrects such a flush (lake/protect/backdated_deletes.h, delete_history.h).
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <set>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"

namespace varve {

struct OverlookedDeletes {
  // Ids of those that end with their data file. Without an end, the flush merges them.
  std::set<int64_t> reopened;
  // The last end of those that were replaced: earlier snapshots must expire first. 0: none.
  SnapshotId last_replaced = 0;
};

absl::StatusOr<OverlookedDeletes> FindOverlookedDeletes(const ReadView& view);

}  // namespace varve
