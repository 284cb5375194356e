// Makes the values that a client inlines readable (lake/statistics/misread_values.h).
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

absl::Status RespellInlinedStructs(RowTransaction* rows);

}  // namespace varve
