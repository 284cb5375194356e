// The rule bucket-over-rows (docs/commit-guard.md).
//
// For a filter on a bucketed column, DuckDB reads only the files that have the bucket's partition
// value. So it misses all rows from before the partitioning, also inlined ones once they are
// flushed. No partition value is true of such a file, so the commit cannot be corrected.
//
// Thread-safety: as the view.
#pragma once

#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

// Reads nothing unless the commit adds a bucket key.
absl::Status CheckBucketsHoldAllRows(const CommitView& commit);

}  // namespace varve
