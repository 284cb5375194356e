// Inlined tables that a flush or a retraction has dropped, for clients that still know them.
//
// DuckDB drops a superseded inlined table without changing the schema version, so other attached
// clients keep its name in their caches, and every read of the lake's table would fail. Its rows
// are in data files by then, so "no rows" is the right answer. It stays out of all listings.
// The same holds for time travel to snapshots before a retracted commit that made the table.
//
// A dropped table is known as long as the change feed reaches back to the drop.
//
// DuckDB also never forgets a table of inlined deletes that a lost commit made. The writer makes it
// again (lake/lost_ids.h); until then, and on followers, it reads as empty too.
//
// DuckDB probes for a table of inlined deletes, takes any error for "there is none", and remembers
// that. It would then read deleted rows. So the probe finds the table whatever the user's rights.
//
// Thread-safety: as the transaction.
#pragma once

#include <memory>
#include <string_view>

#include "absl/status/statusor.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/transaction/lake_table.h"

namespace varve::sql {

// An empty table that takes no rows. Null: the name is not that of such a table.
absl::StatusOr<TableRef> FindFlushedTable(const LakeTransactionRef& lake, const SyntaxTree& query,
                                          std::string_view name);

// The same for a probe for inlined deletes that the user may not read.
absl::StatusOr<TableRef> FindProbedDeletes(const LakeTransactionRef& lake, const SyntaxTree& query,
                                           std::string_view name);

// Returns the table that a query of pg_catalog names in a constant, if it is to be listed for that
// query alone: a table of inlined deletes that the user may not read, or a flushed table whose
// columns and keys the query asks for. Returns null for any other query.
RelationRef FlushedTableAskedFor(const LakeTransactionRef& lake, const SyntaxTree& query);

}  // namespace varve::sql
