// The Parquet work of merging one table by rows, in the current directory.
//
// Thread-safety: as the connection.
#pragma once

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"

namespace varve {

// Requires: the connection is new, and the job has an input.
absl::StatusOr<proto::MergeResult> MergeRows(DuckDbConnection* duckdb, const proto::MergeJob& job);

}  // namespace varve
