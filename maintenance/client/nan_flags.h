// DuckDB 1.5 reports contains_nan for the last row group of a file only. It then skips the file's
// NaNs in a filter, or takes them for numbers within the table's bounds and deletes them.
//
// The footer tells the truth, because DuckDB gives a row group with NaNs no bounds. It is read for
// the new files that claim to have no NaNs (docs/decisions/0037-statistics.md). A large file whose
// footer cannot be read gets the flag too, which only costs the pruning by the upper bound.
//
// Thread-safety: as the transaction.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/row_transaction.h"
#include "maintenance/client/commit_file_access.h"

namespace varve {

// Corrects the files only. Requires: the owner of statistics runs afterwards.
absl::Status CorrectNanFlags(const CommitFileAccess& access, RowTransaction* rows);

// The same for all files of a catalog that was imported or restored from a dump, and for their
// tables. It commits, and does nothing if it has been done before. With an empty `worker_program`,
// the lake is catalog-only.
absl::Status CorrectImportedNanFlags(const std::string& worker_program, Catalog* main);

}  // namespace varve
