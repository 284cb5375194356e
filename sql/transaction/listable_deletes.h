// Refuses a table_changes that would silently list the wrong deletes.
//
// The rows that snapshot S has deleted were last shown by S - 1. Once that has expired, folds,
// excision and DuckDB's own expiry remove them without a trace. So a range must not begin at S.
// Within a range, such rows were also inserted, and no net change is lost.
//
// Of a file that ends with inlined deletes, DuckDB 1.5 lists only those, or else all its rows. So
// a range must not contain such an end, be it a delete, a rewrite or a drop. It also lists each
// step of a transaction, so a range must not contain a snapshot that has written a delete file for
// a data file which it adds or ends.
//
// No range may contain a restore that has brought back files with their deletes.
//
// DuckDB compares each delete file with the last one before the range. A deletion vector of DuckDB
// 1.5 does not date its rows, so a range must not contain both it and the file that it replaces.
// Nor may it contain a later inlined delete, which DuckDB lists once for each of the two.
//
// Thread-safety: a free function.
#pragma once

#include <optional>
#include <span>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "relations/predicate.h"

namespace varve::sql {

// A scan of ducklake_data_file, in terms of its stored columns.
struct FileScan {
  std::span<const size_t> columns;
  std::span<const Term> terms;
  bool is_of_duckdb = false;
};

// Judges a scan by the columns that it reads and by the rows that its terms allow. It lists deleted
// rows if it asks where the rows of one table's files are and which ids they have, for the files
// that ended in a given snapshot or range of snapshots. Any other scan passes, such as one that
// counts those files or shows all their columns. For a scan that passes, the result is nullopt.
//
// A refusal is the error 55000, except for a DuckDB that reads file_format, as 2.0 does. An error
// aborts DuckDB's metadata transaction, and its other threads usually report that instead of the
// cause. But it fails cleanly on a file whose format it does not know, and prints that format. So
// the result is then a row of `files` whose format states the reason, and the scan must return
// only that row.
absl::StatusOr<std::optional<Row>> CheckDeletesAreListable(const ReadView& view,
                                                           const RelationSchema& files,
                                                           const FileScan& scan);

}  // namespace varve::sql
