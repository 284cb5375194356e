// What a WHERE clause asks of one table, as far as a scan of it can answer.
//
// Taken are, joined by AND: comparisons of a column with constants (operands either way round), IN,
// = ANY, BETWEEN, OR of equalities of one column, IS [NOT] NULL, tests of booleans, LIKE with a
// fixed beginning, rows in IN lists; and of a versioned table whatever means "visible at S" of its
// begin and end, in any spelling. The rest is passed over, so that the rows of the scan are those
// that match and maybe others: unless `exact`, the condition must be checked again.
//
// Thread-safety: free functions.
#pragma once

#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "mvcc/visibility.h"
#include "relations/predicate.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/constant.h"
#include "sql/tables/table.h"

namespace varve::sql {

// Begin and end of a versioned table: the first columns with these names, by their places. Inlined
// tables of DuckLake 1.1 write them with a prefix.
struct LifetimeColumns {
  size_t begin = 0;
  size_t end = 0;
};
std::optional<LifetimeColumns> LifetimeColumnsOf(const Table& table);

struct ScanConditions {
  // For TableScan::terms and TableScan::visible_at.
  std::vector<Term> terms;
  std::optional<SnapshotId> visible_at;
  // What refers to begin and end in conditions that say nothing but visible_at.
  std::vector<const PgQuery__ColumnRef*> lifetime_references;
  // Whether a row matches the whole condition if and only if it matches the above.
  bool exact = true;
  // No row matches, whatever the above says: a comparison with NULL.
  bool never = false;
  // Values of parameters were missing: what depends on them is not in the above, but would be, and
  // `exact` says how it will be with them.
  bool lacks_parameters = false;
};

// The column of the table that a reference means, by its place in Table::columns(); nullopt: it
// means something else. kCtidColumn, where the caller can deal with terms of it, whose constants
// are as in Table.
using ColumnResolver = absl::FunctionRef<std::optional<size_t>(const PgQuery__ColumnRef&)>;

// `where` may be nullptr: no condition.
ScanConditions TakeScanConditions(const PgQuery__Node* where, const Table& table,
                                  ColumnResolver column_of, const ParameterValues& parameters = {});

// A condition that a scan tests: "table_id = 4", "path in ('a', 'b')".
std::string TextOfTerm(const Term& term, const ResultColumn& column);

}  // namespace varve::sql
