// Finds the clauses that PostgreSQL's grammar accepts and no part of Varve executes.
//
// Thread-safety: a free function.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

// In CREATE VIEW ... WITH: the search path of the view's query, in place of the session's.
inline constexpr std::string_view kViewPathOption = "search_path";

// What a statement has at any depth.
struct StatementLocking {
  bool locks_rows = false;      // FOR UPDATE or a relative
  bool calls_advisory = false;  // a function that may wait for an advisory lock
  bool has_subquery = false;    // in an expression; its tables may be locked late
};

// 0A000 with a hint if the statement has such a clause at any depth, unless no_effect.h lists it.
// `database` is the session's. Takes linear time and does not recurse.
absl::StatusOr<StatementLocking> CheckClauses(const PgQuery__Node& statement,
                                              std::string_view database);

// Outside of its subqueries.
bool CallsWindowFunction(const PgQuery__Node* expression);

// 0A000 unless the database that qualifies a name is empty or the session's.
absl::Status CheckDatabaseName(std::string_view named, std::string_view database);

}  // namespace varve::sql
