// Writes inlined rows as a data file, so that a fold can treat them like any other input.
//
// Thread-safety: as the connection.
#pragma once

#include "absl/status/status.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"

namespace varve {

// The rows keep their order. Fails unless every value reads back as it is now: Parquet rounds huge
// integers and intervals, and drops the offset of a time.
absl::Status StageInlinedRows(DuckDbConnection* duckdb, const proto::FoldInput& input);

}  // namespace varve
