// Finds the clauses that PostgreSQL's grammar accepts and no part of Varve executes.
//
// Thread-safety: a free function.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

// 0A000 with a hint if the statement has such a clause at any depth, unless no_effect.h lists it.
// `database` is the session's. Takes linear time and does not recurse.
absl::Status CheckClauses(const PgQuery__Node& statement, std::string_view database);

// 0A000 unless the database that qualifies a name is empty or the session's.
absl::Status CheckDatabaseName(std::string_view named, std::string_view database);

}  // namespace varve::sql
