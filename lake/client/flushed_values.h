// Inlined values that a flush would change.
//
// A catalog stores every value exactly, but DuckDB's Parquet files do not: a HUGEINT becomes a
// double, an interval keeps 32 bits of milliseconds, and a TIMETZ is converted to UTC. A flush
// would thus change values that were committed long ago, at every snapshot.
//
// Thread-safety: as the commit.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

inline constexpr std::string_view kFlushedValuesRule = "flush-changes-values";

// Returns a violation if the commit moves such a value from an inlined row to a file, or one that
// DuckDB misreads and that varve heal can still correct.
absl::Status CheckFlushKeepsValues(const CommitView& commit);

}  // namespace varve
