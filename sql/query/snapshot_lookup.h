// DuckLake finds the id of the snapshot at a time in a subquery, and then looks that id up. Ids are
// unique and never NULL, so the subquery can return the row itself.
//
// Thread-safety: a free function. Ownership: the result borrows the nodes of the query.
#pragma once

#include <optional>

#include "sql/syntax/syntax_tree.h"
#include "sql/tables/table.h"

namespace varve::sql {

// The subquery with the columns of `select`. nullopt unless `table` has a lake's snapshots, and
// `select` is
//   SELECT columns FROM table WHERE snapshot_id = (SELECT snapshot_id FROM table … LIMIT 1)
// Requires: it reads only that table, by name, and has no WITH, DISTINCT, groups or windows.
std::optional<PgQuery__SelectStmt> WithoutSnapshotLookup(const PgQuery__SelectStmt& select,
                                                         const Table& table);

}  // namespace varve::sql
