// Computed rows that keep a client from deleting held files as orphans.
//
// To a client, an orphan is a file in the data path that neither the deletion queue nor a file row,
// joined with its table and schema, names. So each held file appears as a row of
// ducklake_delete_file, in a computed table and schema with empty paths. DuckDB joins those, so
// they hold under any OVERRIDE_DATA_PATH. Other clients look a row's table up among the live ones,
// so their rows are in live tables.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include "catalog/overlay_scan.h"
#include "catalog/upkeep/file_paths.h"
#include "relations/relation.h"
#include "relations/scan.h"

namespace varve {

// The id of the computed schema and table, the first id of their files, and where all begin.
inline constexpr int64_t kKeeperId = int64_t{1} << 62;

// Whether the scan is one that keeper rows are added to: it asks which paths the lake knows at all,
// so it reads paths but no snapshot column. Other queries, dumps, UPDATE and DELETE never meet
// them.
bool ShowsKeeperRows(const RelationSchema& relation, const ScanOptions& options);

// One row for each path. For ducklake_schema and ducklake_table, pass one empty relative path.
std::unique_ptr<ScanOverlay> KeeperRows(RelationRef relation, std::vector<ScheduledPath> paths);

// The rows of ducklake_delete_file, each in the table whose folder has the file, else with its full
// path. They belong to no data file. Requires: `tables` is not empty.
std::unique_ptr<ScanOverlay> KeeperRowsIn(const std::set<int64_t>& tables,
                                          const TableDirectories& directories, RelationRef relation,
                                          const std::vector<ScheduledPath>& paths);

}  // namespace varve
