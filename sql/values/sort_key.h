// Keys for the types whose datum neither orders their values nor tells equal ones.
//
// Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/datum.h"
#include "sql/values/pg_type.h"

namespace varve::sql {

// numeric, jsonb, timetz, inet and character.
bool HasSortKey(Oid type);

// Bytes that are ordered and equal as the values are in PostgreSQL: 9 before 10, and 1.0 like 1.00.
// Requires: HasSortKey, and `text` is as the type prints it. Errors: as ParseJsonb.
absl::StatusOr<std::string> SortKeyOf(Oid type, std::string_view text);

// Whether equal values can have different datums: 1.0 and 1.00, '1 day' and '24 hours', 0 and -0.
bool HasSeveralForms(const PgType& type);

// Appends bytes that are the same for equal values of any type. No key is a prefix of another.
void AppendEqualityKey(const PgType& type, const Datum& value, std::string* key);

}  // namespace varve::sql
