// Writes a catalog out in one of the forms it can be imported from (location.h).
//
// With the whole history, every version of every row is written, but no snapshot that has expired,
// and importing the export gives the same catalog. What the catalog had not got when it came in
// (tables and columns newer than its version) is left out, so that an export is what came in; rows
// without a key keep their order.
//
// Without it, the state at the view's snapshot S is written, as a catalog that DuckLake can open:
// as if every snapshot but S had been expired.
//   - Snapshots and their changes: S alone, with the id counters of the last snapshot, so that no
//     id of a file that exists is given out again. (Older snapshots could not be answered for any
//     more: versions that ended before S are not written. DuckLake's ids may have gaps.)
//   - Rows with begin and end: those visible at S, an end above S left out. Begins stay.
//   - Partitionings of visible tables: all that began by S, ended ones too: files name them.
//   - Other child rows: those whose parents are visible at S. schema_versions and inlined deletes:
//     begins up to S.
//   - The column with the highest id that a table ever had, if it began later: ended, so that its
//     id is not given out again.
//   - Tables of inlined rows and deletes, and their entries in inlined_data_tables: those of tables
//     visible at S and schema versions up to that of S.
//   - Statistics of tables and columns, column mappings and names: those of tables visible at S, as
//     they are now. DuckLake overwrites statistics in place; at an older S rows and bytes of tables
//     are counted anew (next_row_id is at least what it has to be), and the bounds of columns,
//     which may not cover what was there, are left out (export_statistics.h).
//   - Settings: the global ones, and those of schemas and tables visible at S.
//   - Files scheduled for deletion: as they are now; no file that S needs is among them.
//
// Nothing is to be seen at the target until everything is written.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "interchange/export_deletes.h"
#include "interchange/tables/target.h"

namespace varve {

struct ExportProgress {
  std::string_view relation;
  uint64_t rows = 0;  // written so far, of all relations
};

struct ExportOptions {
  // Every version of every row, instead of the state at the view's snapshot.
  bool history = false;
  // If not empty, the export is a clone that keeps its files there (clone_rows.h); else it is the
  // same lake in another form, with the same files.
  std::string clone_data_path;
  // "1.0" for clients that open nothing newer; empty: the catalog's own (export_version.h).
  std::string ducklake_version;
  // CSV files for DuckDB's IMPORT DATABASE, whatever system the lake comes from. Else they are for
  // that one.
  bool for_duckdb = false;
  // Called every few thousand rows.
  std::function<void(const ExportProgress&)> on_progress;
  // For the history of replaced delete files (export_deletes.h).
  DeleteReader read_deletes;
  // The history before this snapshot was imported. It keeps its bucket partitionings, so that the
  // export is what came in (export_buckets.h).
  SnapshotId last_inherited_snapshot = kNoEnd;
};

struct ExportSummary {
  uint64_t relations = 0;
  uint64_t rows = 0;
  // Rows of data and delete files that share their file with another. PostgreSQL and SQLite keep
  // such files from clients that expire snapshots; for CSV files there is a script.
  uint64_t shared_files = 0;
  // Names of tables: clients of the export see no bucket partitioning of theirs (export_buckets.h).
  std::vector<std::string> tables_without_buckets;
  // These have auto_compact set to false: the name, and the reason with its remedy.
  std::vector<std::pair<std::string, std::string>> tables_without_compaction;
};

// Exports to the place that `to` names (location.h). Errors: those of OpenTarget, of reading
// (DataLoss), and of writing; FailedPrecondition when something cannot be written in the version
// asked for, or the state at the snapshot needs a file that holds rows of later ones.
absl::StatusOr<ExportSummary> ExportCatalog(const ReadView& view, std::string_view to,
                                            const ExportOptions& options = {});

}  // namespace varve
