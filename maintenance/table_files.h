// The data files and inlined rows of one table, with their deletes, as maintenance needs them.
//
// Thread-safety: value types and free functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/file_paths.h"
#include "lake/file_rows.h"
#include "lake/inlined_shape.h"
#include "lake/statistics/column_history.h"

namespace varve {

// A row of ducklake_data_file or ducklake_delete_file.
struct StoredFile {
  std::string handle;
  int64_t id = 0;
  SnapshotId begin = 0;
  SnapshotId end = kNoEnd;
  std::optional<SnapshotId> partial_max;
  std::string path;  // the full path
  int64_t rows = 0;
  int64_t bytes = 0;
  std::string encryption_key;  // empty: none

  friend bool operator==(const StoredFile&, const StoredFile&) = default;
};

// Notes in `obstacle` what keeps the file from being read.
StoredFile StoredFileOf(const VisitedRow& row, const TableDirectories& directories,
                        std::string* obstacle);

struct InlinedDelete {
  std::string handle;
  int64_t position = 0;
  SnapshotId begin = 0;

  friend bool operator==(const InlinedDelete&, const InlinedDelete&) = default;
};

struct PathColumn {
  std::string name;                  // when the file began
  std::string type;                  // likewise
  std::optional<std::string> value;  // nullopt: NULL

  friend bool operator==(const PathColumn&, const PathColumn&) = default;
};

struct TableFile {
  StoredFile data;
  std::optional<int64_t> row_id_start;
  std::optional<int64_t> mapping;
  std::map<int64_t, PathColumn> path_columns;  // of an added file, by id
  FilePartition partition;
  std::vector<StoredFile> delete_files;  // ended ones too
  std::vector<InlinedDelete> inlined_deletes;
  std::string obstacle_of_data;
  std::string obstacle_of_deletes;

  bool is_live() const { return IsCurrent(data.end); }
  int64_t deleted_rows() const;
  // Why a job cannot take it, whatever it holds; empty if it can.
  const std::string& obstacle(bool only_deletes) const;

  friend bool operator==(const TableFile&, const TableFile&) = default;
};

// Of a view of `catalog` or of one of its refs. Main says which folders the server may read.
absl::StatusOr<TableDirectories> LoadDirectories(const Catalog& catalog, const ReadView& view);

// Those that are stored, live or ended, by id from `first_id` on.
absl::StatusOr<std::map<int64_t, TableFile>> ReadTableFiles(const ReadView& view,
                                                            const TableDirectories& directories,
                                                            int64_t table, int64_t first_id = 0);

// Those with these ids. It reads no other data files.
absl::StatusOr<std::map<int64_t, TableFile>> ReadChosenFiles(const ReadView& view,
                                                             const TableDirectories& directories,
                                                             int64_t table,
                                                             std::vector<int64_t> ids);

struct InlinedRows {
  RelationRef relation;
  SnapshotId schema_begin = 0;       // a snapshot that shows their columns
  std::vector<ShapeColumn> columns;  // empty: the catalog does not say
  int64_t rows = 0;
  SnapshotId first = kNoEnd;  // the begin of the oldest
};

// The table's inlined tables that have rows.
absl::StatusOr<std::vector<InlinedRows>> ReadInlinedRows(const ReadView& view, int64_t table);

}  // namespace varve
