// Keeps a table's newest inlined table fit for inserts (lake/inlined_shape.h).
//
// DuckDB creates a new one when it alters a table, unless inlining is off at that moment. Without
// it, and after a restore, the next small insert would fail or fill the wrong columns.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Creates and lists an inlined table for each table that gets a new schema version, and whose
// newest one was made for other columns.
absl::Status AddCurrentInlinedTables(RowTransaction* rows);

}  // namespace varve
