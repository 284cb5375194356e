// Counts what a data file and its delete files hold, from their values and not from their footers.
//
// Thread-safety: as the connection.
#pragma once

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"

namespace varve {

// An error means that the data file cannot be read.
absl::StatusOr<proto::InspectResult> InspectFile(DuckDbConnection* duckdb,
                                                 const proto::InspectJob& job);

}  // namespace varve
