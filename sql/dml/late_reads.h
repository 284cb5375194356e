// In PostgreSQL, all parts of a statement read the rows as they were at its start. Here some parts
// run after rows have changed, so they must not read that table.
#pragma once

#include <span>

#include "absl/status/status.h"
#include "sql/general/general_engine.h"

namespace varve::sql {

// Without a WITH, false.
bool NamesQueryOf(const PgQuery__WithClause* with, const PgQuery__RangeVar& read);

// 0A000: `read` has the name of the changed table, or is a view over it.
absl::Status CheckIsUnchanged(const PgQuery__RangeVar& read, const PgQuery__RangeVar& changed,
                              const QueryNames& names);

// The same for all tables in `parts` of RETURNING or DO UPDATE, which also cannot see the queries
// of `with`. That, `changed` and each part may be null.
absl::Status CheckLateReads(std::span<PgQuery__Node* const> parts, const PgQuery__RangeVar* changed,
                            const PgQuery__WithClause* with, const QueryNames& names);

// For an INSERT, an UPDATE or a DELETE.
absl::Status CheckReturning(const auto& change, const QueryNames& names) {
  return CheckLateReads({change.returning_list, change.n_returning_list}, change.relation,
                        change.with_clause, names);
}

}  // namespace varve::sql
