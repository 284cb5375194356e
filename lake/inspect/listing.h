// What a person wants to see of a catalog at one snapshot: schemas, tables, views, macros, columns
// and files by their names, with ids resolved.
//
// A schema is named by its path, `sales.europe` (PathText), in listings and by those who ask for
// them, who may also leave out what is not needed to tell it from others (NameIndex).
//
// Thread-safety: free functions over a view, which may be shared. Errors: NotFound for a name that
// is not there at the view's snapshot (the message names the nearest), InvalidArgument for a table
// name that several schemas have.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/name_index.h"
#include "catalog/read_view.h"

namespace varve {

struct SchemaListing {
  std::string name;  // its path
  std::string path;  // where its files lie, data path included
  int64_t tables = 0;
  int64_t views = 0;
};

struct TableListing {
  std::string schema;
  std::string name;
  int64_t columns = 0;  // top-level ones
  int64_t files = 0;    // data files
  // Rows in data files and inlined rows, without deleted ones. A merged file that holds rows of
  // later snapshots (partial_max) counts whole.
  int64_t rows = 0;
  int64_t bytes = 0;  // of data and delete files
  // Of files that also hold later snapshots. The table had up to so many rows fewer, or more.
  int64_t maybe_later_rows = 0;
  int64_t maybe_later_deletes = 0;
};

struct ViewListing {
  std::string schema;
  std::string name;
  std::optional<std::string> column_aliases;
  std::string dialect;
  std::string sql;
};

// One implementation of a macro.
struct MacroListing {
  std::string schema;
  std::string name;
  std::string kind;        // "scalar", "table"
  std::string parameters;  // "a, b := 5"
  std::string dialect;
  std::string sql;
};

struct ColumnListing {
  std::string schema;
  std::string table;
  std::string name;  // of a nested field the path: "addr.geo.lat"
  std::string type;  // children included: "struct(lat float64, lon float64)"
  std::optional<bool> nullable;
  std::optional<std::string> default_value;
  bool is_nested = false;
  bool has_expression = false;  // as its default, and no literal
};

// A remark on a table, a view, or a column of either. Those of schemas and macros are not listed:
// no client writes any.
struct TagListing {
  std::string schema;
  std::string object;  // the table or view
  std::string kind;    // "table", "view"
  std::string column;  // empty: of the whole; of a nested field the path; of a view's column the
                       // name in its query
  std::string key;
  std::string value;
};

struct FileListing {
  std::string schema;
  std::string table;
  std::string path;  // data path included
  int64_t rows = 0;
  int64_t bytes = 0;
  int64_t deletes = 0;  // rows deleted by delete files and inlined deletes
  SnapshotId begin = 0;
  std::string partition;  // "region=eu, year(ts)=2023"; empty: not partitioned
};

// Where the files of the lake lie; empty: it does not say.
absl::StatusOr<std::string> DataPath(const ReadView& view);
// Where the files of a schema or table lie, data path included.
absl::StatusOr<std::string> SchemaDirectory(const ReadView& view, int64_t schema_id);
absl::StatusOr<std::string> TableDirectory(const ReadView& view, const TableName& table);

// Sorted by schema and name. `schema` narrows to one schema and those in it; empty: all. Tables and
// views are counted in the schema they lie in directly.
absl::StatusOr<std::vector<SchemaListing>> ListSchemas(const ReadView& view,
                                                       std::string_view schema);
absl::StatusOr<std::vector<TableListing>> ListTables(const ReadView& view, std::string_view schema);
absl::StatusOr<std::vector<ViewListing>> ListViews(const ReadView& view, std::string_view schema);
absl::StatusOr<std::vector<MacroListing>> ListMacros(const ReadView& view, std::string_view schema);

// Sorted by schema, object, column and key.
absl::StatusOr<std::vector<TagListing>> ListTags(const ReadView& view, std::string_view schema);

// Of one table, of the tables of a schema, or (empty) of all; in column order.
absl::StatusOr<std::vector<ColumnListing>> ListColumns(const ReadView& view, std::string_view name);

// The same choice of tables; files in the order of their ids. Memory is bounded by the
// deletes and partition values of the largest table. The visitor's error ends the walk and is
// returned.
absl::Status ListFiles(const ReadView& view, std::string_view name,
                       const std::function<absl::Status(const FileListing&)>& visit);

// How to read a data file of a table at the view's snapshot.
//
// A file may hold rows of snapshots after it (merged ones), a delete file deletes of such (a second
// delete is added to the first). Then only those up to the view's snapshot count: each row says its
// own (_ducklake_internal_snapshot_id); of the deletion vectors of a puffin file, each of which has
// all deletes up to its snapshot (ducklake-snapshot-id), the newest one that is not after it.
struct FileToRead {
  int64_t data_file_id = 0;
  std::string path;  // data path included
  int64_t record_count = 0;
  int64_t file_size_bytes = 0;
  SnapshotId begin = 0;
  std::optional<SnapshotId> rows_up_to;  // unset: all rows count
  // Empty: there is none. Inlined deletes are in ducklake_inlined_delete_<table>.
  std::string delete_file;
  std::string delete_format;
  std::optional<SnapshotId> deletes_up_to;  // unset: all deletes count
};

// In the order of their ids. Memory: that of the table's delete files.
absl::Status ListFilesToRead(const ReadView& view, const TableName& table,
                             const std::function<absl::Status(const FileToRead&)>& visit);

}  // namespace varve
