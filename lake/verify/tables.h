// What the checks of one table hand to each other.
//
// CheckTables walks the relations that are ordered by table side by side, so that at any time only
// one table's columns and files are in memory.
//
// Thread-safety: one thread.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "lake/verify/object_lifetimes.h"
#include "lake/verify/run.h"

namespace varve {

// A column with the snapshots between which it was so.
struct CheckedColumn {
  int64_t id = 0;
  std::optional<int64_t> parent;
  std::string name;
  std::string type;
  Lifetime lifetime;
};

// A version that no snapshot shows records a type that files may have (refs/merge/former_types.h).
inline bool IsSameColumn(const CheckedColumn& earlier, const CheckedColumn& later) {
  return earlier.parent == later.parent && earlier.name == later.name &&
         (earlier.type == later.type || earlier.lifetime.begin == earlier.lifetime.end);
}

// When some field of `parent` is visible; for nullopt, some top-level column. Normalized.
std::vector<Lifetime> LifetimesOfFields(std::span<const CheckedColumn> columns,
                                        std::optional<int64_t> parent);

struct FileVersion {
  int64_t id = 0;
  Lifetime lifetime;
  std::optional<int64_t> record_count;
};

// What holds for the whole catalog.
struct CatalogContext {
  ObjectLifetimes tables;
  ObjectLifetimes views;
  absl::flat_hash_map<int64_t, int64_t> table_of_partitioning;
  ObjectLifetimes mappings;
  int64_t next_catalog_id = 0;
};

struct TableContext {
  int64_t table = 0;
  const CatalogContext* catalog = nullptr;
  std::vector<CheckedColumn> columns;  // by (id, begin)
  std::vector<FileVersion> files;      // by id
  bool has_stats = false;
  std::optional<int64_t> next_row_id;

  std::span<const CheckedColumn> ColumnVersions(int64_t id) const;
  const FileVersion* File(int64_t id) const;
};

// Whether the cursor stands on a row of this table. Column 0 of these cursors is table_id.
inline bool IsOf(const RowReader& rows, int64_t table) {
  return rows.valid() && rows.IntOrNull(0) == table;
}

// Each takes the rows of one table off its cursor. The columns the cursors read are said where they
// are opened, in tables.cc.
absl::Status CheckColumns(VerifyRun* run, RowReader* rows, TableContext* table);
absl::Status CheckColumnTags(VerifyRun* run, RowReader* rows, const TableContext& table);
absl::Status CheckDataFiles(VerifyRun* run, RowReader* rows, TableContext* table);
absl::Status CheckDeleteFiles(VerifyRun* run, RowReader* rows, const TableContext& table);
absl::Status CheckPartitionValues(VerifyRun* run, RowReader* rows, const TableContext& table);
absl::Status CheckVariantStats(VerifyRun* run, RowReader* rows, const TableContext& table);
// `of_table` is ducklake_table_column_stats, `of_files` is ducklake_file_column_stats.
absl::Status CheckColumnStats(VerifyRun* run, RowReader* of_table, RowReader* of_files,
                              const TableContext& table);

}  // namespace varve
