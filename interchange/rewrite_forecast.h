// The tables whose statistics DuckDB's next CHECKPOINT may compute anew. It does so when it has
// rewritten all of a table's files that have deletes, and then counts neither the rows of earlier
// snapshots nor files that lack a column's statistics.
//
// Thread-safety: free function.
#pragma once

#include <cstdint>
#include <set>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"

namespace varve {

// Only those whose rows have changed after the snapshot `since`.
absl::StatusOr<std::set<int64_t>> FindTablesDueForRewrite(const ReadView& view, SnapshotId since);

}  // namespace varve
