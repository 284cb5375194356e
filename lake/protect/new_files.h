// Looks in storage for signs that a client's new files are not what their rows say. Files that this
// process cannot reach pass.
//
// Thread-safety: free functions; they only read the transaction.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"
#include "catalog/row_transaction.h"

namespace varve {

// By ducklake_add_data_files, so it belongs to somebody else.
inline bool IsAddedFile(const VisitedRow& row) {
  return row.relation().id == kDataFile && !row.Value("mapping_id").is_null();
}

// FailedPrecondition: a new file of the transaction lies only in a former data path. Returns true
// once it has found one that lies in none: then the client need not be checked again.
absl::StatusOr<bool> CheckNewFilesAreInDataPath(const RowTransaction& rows,
                                                std::span<const std::string> former);

// FailedPrecondition: ducklake_add_data_files or the move of a table registers a file that this
// lake would later delete as its own, while another lake may have written it. `check_neighbors`
// fails if one of the same database shares the data path; it may be null.
absl::Status CheckAddedFilesAreNotOfOtherLakes(
    const Catalog& catalog, const RowTransaction& rows,
    const std::function<absl::Status()>& check_neighbors);

// ducklake-sdk leaves out the last folder of a data path that is not a URL.
absl::Status CheckNewFilesAreNotAboveDataPath(const RowTransaction& rows);

// A table that comes from another lake must bring no path that lacks such a folder, and no delete
// file with that lake's snapshot ids: DuckDB would show the deleted rows until this lake has as
// many snapshots.
absl::Status CheckFilesOfNewTables(const RowTransaction& rows);

}  // namespace varve
