// Time travel, which PostgreSQL's grammar lacks. AT follows a table's name or, as in DuckDB, its
// alias.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

struct CutAtClause {
  AtClause clause;
  // Locations: its own, that of the name before it, and that of the name directly before that, or
  // -1.
  int32_t location = -1;
  int32_t name = -1;
  int32_t aliased = -1;
};

// Puts blanks in their place.
std::vector<CutAtClause> CutAtClauses(std::string* text);

// Takes those that belong to a table of a query or a change, by the location of its name.
absl::flat_hash_map<int32_t, AtClause> AttachAtClauses(const PgQuery__ParseResult& root,
                                                       std::vector<CutAtClause>* clauses);

}  // namespace varve::sql
