// The lake's macros that a table's sort order calls.
//
// Thread-safety: as the connection.
#pragma once

#include "absl/status/status.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"

namespace varve {

// Each is then known with and without its schema. One that is named like a function of DuckDB is
// known only with it, so that it changes no other query.
absl::Status CreateSortMacros(DuckDbConnection* duckdb, const proto::FoldJob& job);

}  // namespace varve
