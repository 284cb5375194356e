// Looks in storage for signs that a client's new files are not what their rows say. Files that this
// process cannot reach pass.
//
// Thread-safety: free functions; they only read the transaction.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/path_aliases.h"

namespace varve {

// By ducklake_add_data_files, so it belongs to somebody else.
inline bool IsAddedFile(const VisitedRow& row) {
  return row.relation().id == kDataFile && !row.Value("mapping_id").is_null();
}

// Named like the lake's own files, but perhaps another lake's. A table that moves here brings the
// full paths of its files.
inline bool IsBorrowedFile(const VisitedRow& row) {
  return (IsAddedFile(row) || row.Value("path_is_relative") == Datum::Bool(false)) &&
         IsClientFile(row.Text("path"));
}

// Of a schema, table or file, given the folder of its parent.
std::string PathOfRow(std::string_view folder, const VisitedRow& row);
// After the commit, which may create the table and its schema.
absl::StatusOr<std::string> FolderOfTable(const CommitView& commit, const std::string& data_path,
                                          int64_t id);

// FailedPrecondition: a new file of the transaction lies only in a former data path. Returns true
// once it has found one that lies in none: then the client need not be checked again.
absl::StatusOr<bool> CheckNewFilesAreInDataPath(const RowTransaction& rows,
                                                std::span<const std::string> former);

// FailedPrecondition: a file that the transaction adds below the data path is not in storage.
absl::Status CheckNewFilesExist(const RowTransaction& rows);

// FailedPrecondition: the transaction borrows a file in the data path, and `check_neighbors` fails.
// That is, a lake of the same database shares the path; it may have no owner record, by which its
// files would be held (lake/files/other_lakes.h).
absl::Status CheckBorrowsNothingOfNeighbors(const RowTransaction& rows,
                                            const std::function<absl::Status()>& check_neighbors);

// ducklake-sdk leaves out the last folder of a data path that is not a URL.
absl::Status CheckNewFilesAreNotAboveDataPath(const RowTransaction& rows);

// A table that comes from another lake must bring no path that lacks such a folder, and no delete
// file with that lake's snapshot ids: DuckDB would show the deleted rows until this lake has as
// many snapshots.
absl::Status CheckFilesOfNewTables(const RowTransaction& rows);

}  // namespace varve
