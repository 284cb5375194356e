// Lets two concurrent DELETEs both commit if one of them has emptied a data file.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Takes the inlined deletes out of an overtaken DELETE whose data file a rival DELETE has ended.
// Their rows are gone already, so the two need not conflict.
absl::Status DropRedundantDeletes(RowTransaction* rows);

}  // namespace varve
