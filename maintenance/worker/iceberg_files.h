// The Parquet work of the Iceberg catalog (iceberg/parquet_worker.h), in the current directory.
//
// Thread-safety: as the connection.
#pragma once

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"

namespace varve {

absl::StatusOr<proto::IcebergResult> RunIcebergJob(DuckDbConnection* duckdb, proto::IcebergJob job);

}  // namespace varve
