// Where the files of a lake are.
//
// A clone (a lake that began as a copy of another one that is still in use) gives up only what lies
// below its own data path: all that it began with belongs to the other.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "base/status.h"
#include "catalog/catalog_state.h"
#include "catalog/read_view.h"
#include "relations/row_reader.h"

namespace varve {

// The setting that makes a lake a clone; its value names the lake it was made of.
inline constexpr std::string_view kCloneOfSetting = "varve_clone_of";
// The folders besides the data path from which the server may read files, one on each line.
inline constexpr std::string_view kReadablePathsSetting = "varve_readable_paths";

// A path as files_scheduled_for_deletion keeps it: what is behind the data path, or the whole.
struct ScheduledPath {
  std::string path;
  bool is_relative = false;
};

// The directories of all tables a state knows, also of those that were dropped: data path, schema
// and table. Where versions differ, the newest counts.
class TableDirectories {
 public:
  static absl::StatusOr<TableDirectories> Load(std::shared_ptr<const CatalogState> state);

  // The whole path of a file of the table; nullopt for a relative one of a table that is not there,
  // or whose schema is not.
  std::optional<std::string> Resolve(std::optional<int64_t> table_id, std::string_view path,
                                     bool is_relative) const;
  // By table.
  const absl::flat_hash_map<int64_t, std::string>& directories() const { return directories_; }
  const std::string& data_path() const { return data_path_; }

  // The data path and the folders of kReadablePathsSetting.
  const std::vector<std::string>& readable_roots() const { return readable_roots_; }
  void set_readable_roots(std::vector<std::string> roots) { readable_roots_ = std::move(roots); }
  // The first of them that the path begins with.
  std::optional<std::string> ReadableRootOf(std::string_view whole_path) const;

  bool is_clone() const { return is_clone_; }
  // Whether the lake may delete the file once no row names it.
  bool IsOwn(const ScheduledPath& path) const { return !is_clone_ || path.is_relative; }

  // As a file row keeps it: what is behind the table's directory, or the whole.
  ScheduledPath ToStored(int64_t table, std::string_view whole_path) const;
  // As DuckLake writes it, and back.
  ScheduledPath ToScheduled(std::string_view whole_path) const;
  std::string FromScheduled(std::string_view path, bool is_relative) const;

 private:
  std::string data_path_;
  std::vector<std::string> readable_roots_;
  bool is_clone_ = false;
  absl::flat_hash_map<int64_t, std::string> directories_;
};

inline constexpr RelationId kFileRelations[] = {kDataFile, kDeleteFile};

// Calls `visit(row, full_path)`, which returns a status, for every stored version of one of
// kFileRelations whose path can be resolved. The row's first columns are its id and its table's id;
// `more_columns` begin at kFirstMoreFileColumn.
inline constexpr size_t kFirstMoreFileColumn = 4;
template <typename View, typename Visit, typename... Names>
absl::Status ForEachFileRow(const View& view, const RelationRef& relation,
                            const TableDirectories& directories, ScanOptions options,
                            const Visit& visit, const Names&... more_columns) {
  options.rows = ScanRows::kAllVersions;
  return ForEachRow(view, relation,
                    {relation->columns.column(*relation->unique_column).name, "table_id", "path",
                     "path_is_relative", more_columns...},
                    std::move(options), [&](const RowReader& row) -> absl::Status {
                      std::optional<std::string> path =
                          row.IsNull(2) ? std::nullopt
                                        : directories.Resolve(row.IntOrNull(1), row.Text(2),
                                                              row.Bool(3, true));
                      return path.has_value() ? visit(row, *std::move(path)) : absl::OkStatus();
                    });
}

// The same for both of kFileRelations.
template <typename Visit, typename... Names>
absl::Status ForEachFileRow(const ReadView& view, const TableDirectories& directories,
                            const Visit& visit, const Names&... more_columns) {
  for (const RelationId relation : kFileRelations) {
    VARVE_RETURN_IF_ERROR(ForEachFileRow(view, view.relations().FindById(relation), directories, {},
                                         visit, more_columns...));
  }
  return absl::OkStatus();
}

}  // namespace varve
