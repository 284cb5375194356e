// UPDATE … FROM a list of VALUES, as DuckLake's clients write many changes at once:
//
//   WITH new(tid, size) AS (VALUES (4, 10), (7, 20))
//   UPDATE ducklake_table_stats SET file_size_bytes = size FROM new WHERE table_id = tid
//
// Each row of the list is a simple UPDATE of its own, with constants in the place of its columns.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "sql/general/general_engine.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/table.h"

namespace varve::sql {

struct ValuesJoinRow {
  PgQuery__Node* where = nullptr;
  std::vector<PgQuery__Node*> values;  // what the columns are set to, in order
};

// The statement's rows, in nodes of the arena; empty: it is no such statement, or its list has no
// rows.
std::vector<ValuesJoinRow> SplitValuesJoin(const PgQuery__UpdateStmt& update, const Table& table,
                                           const QueryNames& names, NodeArena* arena);

// One condition for rows that differ only in `column = integer`, so that one scan finds them all.
struct CombinedLookup {
  PgQuery__Node* where = nullptr;
  PgQuery__Node* column = nullptr;
  std::vector<int64_t> keys;  // by row
};
// Requires: the rows are those of one statement.
std::optional<CombinedLookup> CombineLookups(std::span<const ValuesJoinRow> rows, NodeArena* arena);

}  // namespace varve::sql
