// What the catalog alone says of the difference between two states of a table's rows.
//
// Thread-safety: value types and free functions.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"

namespace varve {

// A table at the view's snapshot. It has no rows if the snapshot does not show it.
struct TableState {
  ReadView view;
  int64_t table = 0;
};

// A data file with its deletes, as one snapshot shows it.
struct ShownFile {
  int64_t id = 0;
  SnapshotId begin = 0;
  int64_t rows = 0;  // with the deleted ones
  bool has_snapshots = false;
  int64_t row_id_start = -1;  // -1: none
  bool spans = false;         // it, or its delete file, may also hold later changes
  std::string delete_file;    // the path
  int64_t deleted_by_file = 0;
  std::vector<int64_t> inlined_deletes;

  // Whether registering it again inserts exactly its rows, at the new snapshot.
  bool is_plain() const { return !has_snapshots && delete_file.empty() && inlined_deletes.empty(); }
};

// Files are the same if they have the same path and row ids.
struct StoredDifference {
  std::vector<ShownFile> ended;                          // only in the first state
  std::vector<ShownFile> begun;                          // only in the second
  std::vector<std::pair<ShownFile, ShownFile>> changed;  // in both, perhaps with other rows
  // Versions of inlined rows, by relation and row id.
  std::set<std::pair<std::string, int64_t>> ended_rows;
  std::set<std::pair<std::string, int64_t>> begun_rows;
  bool has_new_ids = false;  // the same file or inlined row is stored again
  // Bounds of the second state's row count less the first one's.
  int64_t least_growth = 0;
  int64_t most_growth = 0;

  bool empty() const {
    return ended.empty() && begun.empty() && changed.empty() && ended_rows.empty() &&
           begun_rows.empty();
  }
};

// Reads the files that may differ, and all inlined rows. The files `ending` of `from` equal none of
// `to`.
absl::StatusOr<StoredDifference> CompareStoredRows(const TableState& from, const TableState& to,
                                                   const std::set<int64_t>& ending = {});

// Whether a snapshot that lists only inserts into the table has added the file. Its rows are then
// new, and their ids begin at its row_id_start. Requires: it has one, and no snapshots inside.
absl::StatusOr<bool> IsOfInsert(const ReadView& view, int64_t table, SnapshotId begin);

// Whether the table has, or has had, a sort order.
absl::StatusOr<bool> WasSorted(const ReadView& view, int64_t table);

}  // namespace varve
