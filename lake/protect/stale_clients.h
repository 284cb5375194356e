// Makes a client harmless that has missed a relocation and cannot be recognized.
//
// DuckDB reads the data path when it attaches, and keeps it when it reconnects. So on a lake that
// has ever been relocated, what a client deletes does not depend on its data path, and the server
// looks where it has written (new_files.h).
//
// Thread-safety: free functions; they only read the transaction.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "catalog/overlay_scan.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/file_paths.h"

namespace varve {

// `former`, in all of these: ReadFormerDataPaths (lake/files/relocations.h).

// Adds the full paths of the files that a search of a former data path would take for orphans.
absl::Status KeepFilesOfFormerPaths(const ReadView& view, std::span<const std::string> former,
                                    std::vector<ScheduledPath>* kept);

// The deletion queue with full paths, without the rows that have the `hidden` handles.
absl::StatusOr<std::unique_ptr<ScanOverlay>> QueueWithFullPaths(
    const RowTransaction& rows, const absl::flat_hash_set<std::string>& hidden);

}  // namespace varve
