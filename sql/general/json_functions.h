// JSON as PostgreSQL makes it and takes it apart. Most of this is reached through JsonRules.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>

#include "sql/values/pg_type.h"

namespace varve::sql {

// The number of the function (called_functions.h) that writes a value of this type as JSON. A key
// is always a string, and must not be NULL. Requires: no row.
int64_t ToJsonFunction(Oid type, bool is_key);

}  // namespace varve::sql
