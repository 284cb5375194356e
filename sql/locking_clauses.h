// FOR UPDATE and its relatives, anywhere in a statement.
//
// Each query with such a clause is run before the statement (locking_query.h), innermost first, and
// replaced by one that reads its result. So no planner ever sees the clause.
//
// Thread-safety: a free function.
#pragma once

#include "absl/status/statusor.h"
#include "sql/dml/running_statement.h"

namespace varve::sql {

// Returns the rest of the statement, whose new nodes and tables are in the scope. Errors: those of
// RunLockingQuery; 0A000 for a correlated subquery and for the query of a view.
absl::StatusOr<const PgQuery__Node*> RunLockingClauses(const PgQuery__Node& statement,
                                                       StatementScope* scope);

}  // namespace varve::sql
