// Looks in storage for signs that a client's new files are not what their rows say. Files that this
// process cannot reach pass.
//
// Thread-safety: free functions; they only read the transaction.
#pragma once

#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "catalog/row_transaction.h"

namespace varve {

// FailedPrecondition: a new file of the transaction lies only in a former data path. Returns true
// once it has found one that lies in none: then the client need not be checked again.
absl::StatusOr<bool> CheckNewFilesAreInDataPath(const RowTransaction& rows,
                                                std::span<const std::string> former);

// ducklake-sdk leaves out the last folder of a data path that is not a URL.
absl::Status CheckNewFilesAreNotAboveDataPath(const RowTransaction& rows);

// A table that comes from another lake must bring no path that lacks such a folder, and no delete
// file with that lake's snapshot ids: DuckDB would show the deleted rows until this lake has as
// many snapshots.
absl::Status CheckFilesOfNewTables(const RowTransaction& rows);

}  // namespace varve
