// DuckDB's inserts into a table of inlined rows that another client declared.
//
// DuckDB assumes its own declarations. It sends the text "hi" as the bytea literal '\x6869', which
// a varchar column would keep as six characters, and a date as CAST('…' AS VARCHAR), which a date
// column would refuse. Such a statement is recognised by its form, and read with DuckDB's types:
//
//   INSERT INTO schema.table VALUES …   without a column list, after the transaction's snapshot,
//                                       with every value of such a column spelled that way
//
// Thread-safety: that of the table's transaction.
#pragma once

#include <memory>

#include "sql/syntax/syntax_tree.h"
#include "sql/transaction/writable_table.h"

namespace varve::sql {

// The statement's target `table` with DuckDB's types if the statement has that form, else as it is.
std::shared_ptr<WritableTable> AdaptToDuckDbInsert(std::shared_ptr<WritableTable> table,
                                                   const PgQuery__InsertStmt& insert,
                                                   const SyntaxTree& tree);

}  // namespace varve::sql
