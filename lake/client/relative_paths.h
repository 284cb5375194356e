// Clients misjudge which paths are relative where URLs are involved:
//
// - Below a file URL, DuckDB registers a compacted file by its full path without the scheme. It
//   would count as a file outside the lake, which is neither read nor maintained.
// - ducklake-sdk calls the URL of a table relative. Nobody else would find, or keep, its files.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

absl::Status CorrectRelativePaths(RowTransaction* rows);

}  // namespace varve
