// Replaces the functions of DuckDB that can overflow the stack or run for hours on a single row,
// where no interrupt reaches them: LIKE, recursive JSON functions and edit distances.
//
// The replacements are macros of the same names, so they apply to both dialects. The originals stay
// in the catalog `system`, which users cannot name (allowed_queries.h).
//
// Thread-safety: free functions.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "interchange/duckdb/duckdb_library.h"

namespace varve::sql {

absl::Status RegisterBoundedFunctions(const DuckDbLibrary& library, duckdb_connection connection);

// Whether DuckDB's backtracking matcher takes linear time with this LIKE pattern.
bool IsSimpleLikePattern(std::string_view pattern);

}  // namespace varve::sql
