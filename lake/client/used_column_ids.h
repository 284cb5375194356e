// Keeps a new column from getting an id that data files already use.
//
// DuckDB writes no row for a column that one transaction adds and drops, and numbers the next
// column from the highest row. The values that the transaction wrote would then appear in that
// column.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Adds a column that no snapshot shows, if the statistics of a new file have an id above all
// columns of its table.
absl::Status ReserveUsedColumnIds(RowTransaction* rows);

}  // namespace varve
