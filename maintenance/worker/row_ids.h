// The row ids inside a client's new file (maintenance/client/row_ids.h).
//
// Thread-safety: as the connection.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "maintenance/fold.pb.h"
#include "maintenance/worker/parquet_files.h"

namespace varve {

// DuckDB numbers the rows that a transaction inserts from here on, until it commits.
inline constexpr int64_t kFirstTemporaryRowId = 1'000'000'000'000'000'000;

// FailedPrecondition: the file cannot be read, or a copy of it would not have the same bits.
absl::StatusOr<proto::RowIdResult> ReadRowIds(DuckDbConnection* duckdb, const proto::RowIdJob& job);

}  // namespace varve
