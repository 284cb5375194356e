// Below a data path that is a file URL, DuckDB registers a compacted file by its full path without
// the scheme. It would count as a file outside the lake, which is neither read nor maintained.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Makes such paths of new files relative to their tables' folders.
absl::Status MakeNewPathsRelative(RowTransaction* rows);

}  // namespace varve
