// Where a table still stores values that were deleted, overwritten or dropped.
//
// The catalog does not say which rows a delete file names. So a file counts if it may hold a value
// that no retained snapshot shows.
//
// Thread-safety: a value type and free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/commit_view.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/file_paths.h"
#include "lake/statistics/column_history.h"
#include "maintenance/table_files.h"
#include "mvcc/retention.h"

namespace varve {

struct TableResidue {
  ColumnHistories columns;
  // What a retained snapshot needs, and which also holds values that none shows.
  std::vector<TableFile> files;
  std::vector<InlinedRows> inlined;
  // The snapshots, retained or not, that may show a value which the latest does not.
  RetainedSnapshots showing_lost_values;
};

// Returns the number of leaf columns in the footer of a data file, given its row and its full path.
using LeafCounter =
    absl::FunctionRef<std::optional<size_t>(const VisitedRow& file, const std::string& path)>;

// Folds have written the files from `first_folded_file` on, with nothing that they could drop.
absl::StatusOr<TableResidue> FindResidue(const ReadView& view, const TableDirectories& directories,
                                         const RetainedSnapshots& retained, int64_t table,
                                         LeafCounter count_leaves,
                                         int64_t first_folded_file = INT64_MAX);

// A drop does not end a table's inlined rows, so excision keeps them all while a snapshot shows the
// table. Erases those that none shows, and returns their number. Does nothing to a live table.
absl::StatusOr<int64_t> ExciseRowsOfDroppedTable(Catalog* catalog, int64_t table);

}  // namespace varve
