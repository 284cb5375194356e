// What SET says in UPDATE and in ON CONFLICT DO UPDATE: columns, and an expression for each.
//
//   SET a = 1, (b, c) = (d, 3), (e, f) = (SELECT x, y FROM other WHERE id = t.id), g = DEFAULT
//
// A subquery for several columns is asked once a row. It becomes a relation that the row is joined
// with, and the columns are set to those of the relation.
//
// Thread-safety: none. Ownership: nodes are the statement's, the arena's, or those of a default.
#pragma once

#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/dml/column_defaults.h"
#include "sql/dml/modification.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/transaction/writable_table.h"

namespace varve::sql {

struct AssignedValues {
  std::vector<size_t> columns;
  std::vector<PgQuery__Node*> values;  // of each column; a constant NULL where it has no default
  // Subqueries for several columns: LATERAL items of FROM, and how many rows each gave.
  std::vector<PgQuery__Node*> subqueries;
  std::vector<PgQuery__Node*> row_counts;
  std::vector<DefaultExpression> defaults;  // kept for `values`
};

// Errors: unknown columns, those set twice, lists of different lengths.
absl::StatusOr<AssignedValues> AssignedValuesOf(std::span<PgQuery__Node* const> targets,
                                                const WritableTable& table,
                                                const StatementContext& context, NodeArena* arena);

// FROM with these tables and, joined to them, the subqueries, which may speak of all of them.
std::vector<PgQuery__Node*> WithSubqueries(std::vector<PgQuery__Node*> tables,
                                           std::span<PgQuery__Node* const> subqueries,
                                           NodeArena* arena);

// 21000 for a subquery that gave more than one row. `first`: the column of the first count.
absl::Status CheckRowCounts(const ColumnBatch& batch, size_t first, size_t count);

// The columns that are GENERATED ALWAYS AS IDENTITY.
absl::StatusOr<std::vector<size_t>> GeneratedColumnsOf(const WritableTable& table);

// 428C9 if `column`, to which a statement assigns a value, is GENERATED ALWAYS.
absl::Status CheckAssignable(const WritableTable& table, std::span<const size_t> generated,
                             size_t column);

}  // namespace varve::sql
