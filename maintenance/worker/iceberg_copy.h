// Writes rows with the columns and types under which the Iceberg catalog serves them.
//
// A value is cast to its column's type as DuckLake does, and then to the served type, which must
// hold it exactly. Values that keep their type are compared by their bits, without DuckDB.
//
// Thread-safety: as the connection.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"
#include "maintenance/worker/parquet_files.h"

namespace varve {

// FailedPrecondition names a column that has no exact form.
absl::StatusOr<DuckDbCopy> WriteIcebergCopy(DuckDbConnection* duckdb, const proto::IcebergCopy& job,
                                            const std::string& file);

// Gives each leaf the type that the file stores; it is empty if DuckDB has none.
absl::Status AssignStoredTypes(const std::string& file, std::vector<ParquetField>* columns);

}  // namespace varve
