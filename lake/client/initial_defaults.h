// Keeps the value that a column has in rows that are older than it.
//
// Readers take that value from initial_default of the column's current row. When DuckDB changes a
// column's type, it may write NULL there, and it keeps a float's text, which is another double.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// A default that the client has changed to another value stays as it was sent.
absl::Status KeepInitialDefaults(RowTransaction* rows);

}  // namespace varve
