// Gives a lake's tables to engines, and keeps what an answer names for one lease period.
//
// An engine holds no transaction. So a file lease keeps the lake's files, and a sweep spares the
// derived ones. The catalog lists the folders that have any, so the next writer finds them, also
// after their table has expired. Loads of one table take turns; commits wait for none of them.
//
// Thread-safety: free functions, from any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "iceberg/table_metadata.h"

namespace varve::iceberg {

struct ServeOptions {
  std::string worker_program;
  absl::Duration lease = absl::Hours(1);
  std::function<bool()> is_cancelled = [] { return false; };
};

// `catalog`: main or a ref. Errors: a refusal (refusal.h), Unavailable on a follower.
absl::StatusOr<TableMetadata> LoadTable(Catalog* catalog, int64_t table,
                                        const ServeOptions& options);

// As a load of the latest snapshot, but nothing is written or held.
absl::Status CheckTable(const ReadView& view, const TableDirectories& directories, int64_t table,
                        ParquetWorker* worker);

// Deletes the derived files that no answer has named for a lease period. Only the writer does.
absl::Status SweepDerivedFiles(Catalog* main, const ServeOptions& options);

// The full path of the folder with a table's derived files.
std::string DerivedFolderOf(const TableDirectories& directories, int64_t table);
// Those of tables that main has excised, or that only a ref has.
absl::StatusOr<std::set<std::string>> FindDerivedFoldersWithoutTable(
    const CatalogState& main, const TableDirectories& directories);
// Deletes all derived files of such a folder now, whatever names them. The next load writes them
// again. Requires: the catalog may delete in the data path.
absl::Status ClearDerivedFolder(Catalog* main, const TableDirectories& directories,
                                const std::string& path);

}  // namespace varve::iceberg
