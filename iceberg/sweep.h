// Deletes derived files. The catalog lists the folders that have any, so the next writer finds
// them, also after their table has expired.
//
// Thread-safety: free functions, from any thread.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "iceberg/served_tables.h"

namespace varve::iceberg {

// Those that the history of no live table has named for a lease period. Only the writer does.
absl::Status SweepDerivedFiles(Catalog* main, const ServeOptions& options);

// The full path of the folder with a table's derived files.
std::string DerivedFolderOf(const TableDirectories& directories, int64_t table);

// Those of tables that main has excised, or that only a ref has.
absl::StatusOr<std::set<std::string>> FindDerivedFoldersWithoutTable(
    const CatalogState& main, const TableDirectories& directories);

// Deletes all derived files of such a folder now, whatever names them. The next load starts a new
// history. Requires: the catalog may delete in the data path.
absl::Status ClearDerivedFolder(Catalog* main, const TableDirectories& directories,
                                const std::string& path);

}  // namespace varve::iceberg
