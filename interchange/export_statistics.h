// Leaves unknown bounds out of an export. DuckDB takes them for "no values so far", and its next
// insert replaces them by those of its own rows; a server corrects that
// (docs/decisions/0037-statistics.md). It never adds a row that is missing.
//
// The statistics of a lake of DuckLake 1.1 hold only as DuckDB 2.0 uses them. If the export is for
// DuckDB 1.5, it also leaves out the table bounds that this client would misapply, such as those
// that exclude rows of earlier snapshots, and widens the file bounds that it would misread.
//
// Thread-safety: immutable.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "absl/status/statusor.h"
#include "base/datum.h"
#include "base/row.h"
#include "catalog/read_view.h"

namespace varve {

class ExportStatistics {
 public:
  struct Options {
    // The export has all retained snapshots. Otherwise it has only the one that the view shows.
    bool history = false;
    // DuckDB 1.5 can attach the export, although it cannot attach the lake.
    bool admits_duckdb15 = false;
  };
  // The tables in `unstable` get no bounds (checkpoint_forecast.h). Neither does any table in the
  // export of one past snapshot, since bounds are stored for the latest snapshot only.
  static absl::StatusOr<ExportStatistics> Plan(const ReadView& view, const Options& options,
                                               const std::set<int64_t>& unstable);

  // Whether a row, with every column of its relation, is kept; if so, makes it the exported one.
  bool Adapt(const RelationSchema& relation, std::span<Datum> row) const;

 private:
  struct Table {
    std::set<int64_t> omitted;  // columns
    bool keeps_any = false;
  };
  using FileAndColumn = std::pair<int64_t, int64_t>;

  // Notes the corrected bounds of the table's files, and returns the columns whose table bounds
  // would mislead DuckDB 1.5.
  absl::StatusOr<std::set<int64_t>> AssessForDuckDb15(const ReadView& view, bool history,
                                                      int64_t table);

  std::map<int64_t, Table> tables_;
  std::map<FileAndColumn, Row> corrected_files_;  // rows of ducklake_file_column_stats
};

}  // namespace varve
