// Sort keys of the types whose datum is a text that neither orders them nor tells equal ones.
//
// Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "sql/values/pg_type.h"

namespace varve::sql {

// numeric, jsonb and timetz.
bool HasSortKey(Oid type);

// Bytes that are ordered and equal as the values are in PostgreSQL: 9 before 10, and 1.0 like 1.00.
// Requires: HasSortKey, and `text` is as the type prints it. Errors: as ParseJsonb.
absl::StatusOr<std::string> SortKeyOf(Oid type, std::string_view text);

}  // namespace varve::sql
