// Makes inlined structs readable.
//
// DuckDB writes the fields of an inlined struct as SQL constants, but reads them with its cast from
// text, which knows neither CAST nor doubled quotes, and drops a backslash. A date makes the table
// unreadable:
//
//   sent     {'day': CAST('2020-01-01' AS VARCHAR), 'name': 'O''Neil'}
//   stored   {'day': '2020-01-01', 'name': 'O\'Neil'}
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Only new values that have one of these forms change: others could be right as they are.
absl::Status RespellInlinedStructs(RowTransaction* rows);

}  // namespace varve
