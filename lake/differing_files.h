// Narrows the comparison of two states of a table to the files in which they may differ. Merges and
// undos plan while other writers wait, so they must not read each file of a large table as a row.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "absl/status/statusor.h"
#include "lake/stored_rows.h"

namespace varve {

// Ids of data files. nullopt stands for all.
using FileChoice = std::optional<std::set<int64_t>>;

// Each other file that either state shows, at its snapshot or a later one, is live in both with
// the same id, path, row ids and delete files, and has not changed since their snapshots.
// A delete file from `first_new_file` on counts as a change (lake/flushed_deletes.h).
absl::StatusOr<FileChoice> FindDifferingFiles(const TableState& one, const TableState& other,
                                              int64_t first_new_file);

// Adds the stored files of `one` that may have the path of a chosen file of either state.
absl::Status AddNamesakes(const TableState& one, const TableState& other, FileChoice* files);

}  // namespace varve
