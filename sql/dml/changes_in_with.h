// INSERT, UPDATE and DELETE in WITH: their rows come first, then the rest of the statement.
//
//   WITH moved AS (DELETE FROM inbox WHERE id < 10 RETURNING *) INSERT INTO archive SELECT * FROM
//   moved
//
// What they return is a table to the rest. PostgreSQL lets no part see what another has changed;
// here the rest would, so it is refused where it reads a table that was changed.
//
// Thread-safety: none. Ownership: what they return lives in the statement's scope.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "sql/dml/running_statement.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

bool HasChangesInWith(const PgQuery__Node& statement);

// Runs them and returns the rest of the statement, which is all of it if there are none. `types`:
// the statement is only described; gets what was found out of its parameters.
absl::StatusOr<const PgQuery__Node*> RunChangesInWith(const PgQuery__Node& statement,
                                                      StatementScope* scope,
                                                      std::vector<Oid>* types = nullptr);

}  // namespace varve::sql
