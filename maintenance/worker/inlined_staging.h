// Writes inlined rows as a data file, so that a fold can treat them like any other input.
//
// Thread-safety: as the connection.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"
#include "maintenance/worker/parquet_files.h"

namespace varve {

// Only its ids and names.
ParquetField FieldOf(const proto::FoldColumn& column);
absl::StatusOr<std::string> DuckDbTypeOf(const proto::FoldColumn& column);

// The rows keep their order. Fails unless every value reads back as it is now: Parquet rounds huge
// integers and intervals, and drops the offset of a time. With `inexact`, that gets the positions
// of such rows instead, or of all rows if Parquet refuses one.
absl::Status StageInlinedRows(DuckDbConnection* duckdb, const proto::FoldInput& input,
                              std::set<int64_t>* inexact = nullptr);

}  // namespace varve
