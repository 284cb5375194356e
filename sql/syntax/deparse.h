// The text of a statement, or of the query in it.
//
// Thread-safety: free functions.
#pragma once

#include <pg_query/pg_query.pb-c.h>

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace varve::sql {

// What follows AS in CREATE VIEW or PREPARE, as written: with the AT clauses, which no tree has.
// Requires: the parser has accepted `statement` as one of the two.
std::string_view QueryAfterAs(std::string_view statement);

// A SELECT in PostgreSQL's spelling. libpg_query omits some parentheses that matter, so unless its
// text parses to the same tree, every operation gets a pair.
absl::StatusOr<std::string> Deparse(const PgQuery__Node& select);

}  // namespace varve::sql
