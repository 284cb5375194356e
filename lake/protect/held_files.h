// The deletion queue and the held files, as one transaction sees them.
//
// Thread-safety: free functions; they only read the transaction.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/deletion_queue.h"
#include "lake/files/ownership.h"

namespace varve {

// Handles of the queue rows whose files are held. A file row that the transaction has deleted still
// holds its file, because the transaction may roll back.
absl::StatusOr<absl::flat_hash_set<std::string>> HeldQueueRows(const RowTransaction& rows,
                                                               std::span<const FileHolder> holders);

// Adds the handles of the queue rows of `base` that `latest` lacks. A clean-up that deleted them
// again could not commit.
absl::Status AddDeletedQueueRows(const ReadView& base, const ReadView& latest,
                                 absl::flat_hash_set<std::string>* handles);

// The files that need keeper rows on main: those of held queue rows, those of refs, and those of
// rows that no retained snapshot shows and that are not excised yet.
// Also those that others have committed up to `latest`.
absl::StatusOr<std::vector<ScheduledPath>> PathsToKeep(const RowTransaction& rows,
                                                       const ReadView& latest,
                                                       std::span<const FileHolder> holders);

// The same on a ref: every file that `main` or any ref knows, unless it is live on this one.
absl::StatusOr<std::vector<ScheduledPath>> PathsToKeepOnRef(const RowTransaction& rows,
                                                            const ReadView& main);

// Adds the owner records and Iceberg's derived files. A server that cannot see the data path has
// none.
absl::Status AddFilesOfServer(const ReadView& view, std::vector<ScheduledPath>* paths);

// ducklake-sdk joins paths as URLs, which loses the last folder of a plain data path and changes
// some characters. Adds the full paths of such known and kept files, which it takes as they are.
// FailedPrecondition: one is in a bucket.
absl::Status AddPathsThatUrlsChange(const ReadView& view, const TableDirectories& directories,
                                    std::vector<ScheduledPath>* kept);

// Adds the known and the kept files without "file://", as DuckDB lists them.
absl::Status AddPathsWithoutScheme(const ReadView& view, const TableDirectories& directories,
                                   std::vector<ScheduledPath>* kept);

// All files in the data path, so that a client's search finds no orphan. FailedPrecondition, with
// the `reason`: the server cannot list them.
absl::StatusOr<std::vector<ScheduledPath>> AllStoredPaths(const ReadView& view,
                                                          std::string_view reason);

}  // namespace varve
