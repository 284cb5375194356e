// Makes the structs that a client inlines readable (RespellStruct in lake/nested_spelling.h).
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

absl::Status RespellInlinedStructs(RowTransaction* rows);

}  // namespace varve
