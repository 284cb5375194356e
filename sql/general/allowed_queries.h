// Checks a query in DuckDB's dialect before DuckDB binds it, as binding already runs functions.
//
// The check reads the tree of DuckDB's own parser, so no spelling can hide a name from it.
//
// Thread-safety: a connection belongs to one thread at a time.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "interchange/duckdb/duckdb_library.h"

namespace varve::sql {

// Errors: 42601 unless `text` is a single query; 42501 if it uses a function that is not allowed
// (allowed_functions.h) or DuckDB's own catalog; 54001.
absl::Status CheckDuckDbQuery(duckdb_connection connection, const std::string& text);

}  // namespace varve::sql
