// Where the files of a lake are, and which of those that are about to be given up are still used.
//
// A restored file is registered again under the path it has, with a new id. So before a path is
// scheduled for deletion with the row of one file, the files that stay are asked.
//
// A clone (a lake that began as a copy of another one that is still in use) gives up only what lies
// below its own data path: all that it began with belongs to the other.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "base/status.h"
#include "catalog/catalog_state.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/reclaimable.h"
#include "relations/payload_codec.h"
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
// kFileRelations whose path can be resolved. The row's first columns are its id and its table's id.
template <typename View, typename Visit>
absl::Status ForEachFileRow(const View& view, const RelationRef& relation,
                            const TableDirectories& directories, ScanOptions options,
                            const Visit& visit) {
  options.rows = ScanRows::kAllVersions;
  return ForEachRow(view, relation,
                    {relation->columns.column(*relation->unique_column).name, "table_id", "path",
                     "path_is_relative"},
                    std::move(options), [&](const RowReader& row) -> absl::Status {
                      std::optional<std::string> path =
                          row.IsNull(2) ? std::nullopt
                                        : directories.Resolve(row.IntOrNull(1), row.Text(2),
                                                              row.Bool(3, true));
                      return path.has_value() ? visit(row, *std::move(path)) : absl::OkStatus();
                    });
}

// The same for both of kFileRelations.
template <typename Visit>
absl::Status ForEachFileRow(const ReadView& view, const TableDirectories& directories,
                            const Visit& visit) {
  for (const RelationId relation : kFileRelations) {
    VARVE_RETURN_IF_ERROR(
        ForEachFileRow(view, view.relations().FindById(relation), directories, {}, visit));
  }
  return absl::OkStatus();
}

// Decodes what stored rows of data_file or delete_file say of their files.
class FileRowReader {
 public:
  // `relation`: one of the two.
  explicit FileRowReader(const RelationRef& relation);

  struct File {
    int64_t id = 0;
    std::optional<int64_t> table_id;
    std::string_view path;  // borrows from the row
    bool is_relative = true;
  };
  absl::StatusOr<File> Read(const ReclaimableRow& row);

 private:
  RowDecoder decoder_;
  DecodedHandle scratch_;
};

// Which paths of reclaimable files are also those of files that stay.
//
// Costs some 20 bytes a reclaimable file, and a walk over all files if there are any such: a table
// may have added a file from the directory of another.
class PathsInUse {
 public:
  // For what `retained` makes reclaimable in the state.
  static absl::StatusOr<PathsInUse> Find(const std::shared_ptr<const CatalogState>& state,
                                         const RetainedSnapshots& retained);

  // Takes in the files that commits registered since, up to `state`. OutOfRange when the changes in
  // between are not all there any more.
  absl::Status CatchUp(const std::shared_ptr<const CatalogState>& state);

  const TableDirectories& directories() const { return directories_; }

  // Whether the path of a reclaimable file is to be scheduled for deletion: no file that stays has
  // it, and of several that go and have it, this is the first asked about.
  bool Take(std::string_view whole_path);

 private:
  absl::Status CollectReclaimable(const std::shared_ptr<const CatalogState>& state,
                                  const RetainedSnapshots& retained);
  absl::Status AskFilesThatStay(const ReadView& view, const RelationRef& relation,
                                const RetainedSnapshots& retained);
  // A path that some file has which stays.
  void Note(std::optional<int64_t> table, std::string_view path, bool is_relative);

  TableDirectories directories_;
  Csn csn_ = 0;
  // Of the reclaimable files:
  absl::flat_hash_set<uint64_t> hashes_;  // of their whole paths
  absl::flat_hash_set<int64_t> ids_;
  std::set<std::string, std::less<>>
      repeated_;  // paths that several have, until the first is taken
  // Paths of files that stay, and of repeated ones once one was taken.
  std::set<std::string, std::less<>> in_use_;
};

}  // namespace varve
