// Queries of one table with simple conditions, answered by one scan: most of what clients send.
//
//   SELECT columns | constants | scalar subqueries | count, min, max   FROM table
//   WHERE what a scan can test exactly
//   ORDER BY columns   LIMIT … OFFSET …
//
// Everything else is the general engine's, and gives the same rows for these too.
//
// Thread-safety: as GeneralQuery. Ownership: a query borrows its statement's tree and context.
#pragma once

#include <memory>
#include <span>

#include "absl/status/statusor.h"
#include "sql/general/general_engine.h"
#include "sql/query/statement_context.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

// nullptr: the query is not of this kind. Errors: names that are not there (42P01, 42703) and the
// like, which no engine could answer.
absl::StatusOr<std::unique_ptr<GeneralQuery>> PlanNatively(const PgQuery__SelectStmt& select,
                                                           const StatementContext& context,
                                                           std::span<const Oid> parameter_types);

}  // namespace varve::sql
