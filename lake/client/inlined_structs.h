// Makes the values that a client inlines readable (lake/statistics/misread_values.h).
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Rewrites the structs of DuckDB 1.5, which writes their fields as SQL constants. Its `'C:\dir'`
// would be read as `C:dir`. The text does not prove that, because DuckDB 2.0 writes escapes in the
// same place. Requires: the client is DuckDB 1.5.
absl::Status RespellInlinedStructs(RowTransaction* rows);

// Rewrites only the values whose text proves that no client could read them.
absl::Status RespellUnreadableValues(RowTransaction* rows);

}  // namespace varve
