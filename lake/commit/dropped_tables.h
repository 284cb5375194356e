// Completes a drop whose transaction has also deleted from the table, flushed or compacted it.
//
// DuckDB ends the table's files first, and then inserts the new ones without an end.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Ends those that hold or delete earlier rows.
absl::Status EndLateFilesOfDrops(RowTransaction* rows);

}  // namespace varve
