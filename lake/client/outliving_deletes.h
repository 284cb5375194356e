// Completes an expiry that erases a data file and leaves its delete file.
//
// DuckDB ends only the data file when it deletes that file's last rows. ducklake-sdk expires a
// delete file by its own end, so it never finds this one.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Reads nothing unless the transaction removes both snapshots and data files, and then the live
// delete files of those tables.
absl::Status EraseOutlivingDeletes(RowTransaction* rows);

}  // namespace varve
