// Files that several rows name: a restored file is registered again under its path, beside the row
// that ended (lake/restore.h).
//
// Varve gives such a file up with the last of them. DuckLake's own client does not look: when it
// expires the snapshots of one row, or merges the file of another, it schedules the path for
// deletion, whatever else names it.
//
// Thread-safety: free functions; the class is for one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/path_aliases.h"
#include "mvcc/visibility.h"

namespace varve {

// A row of ducklake_data_file or ducklake_delete_file.
struct NamedFile {
  RelationId relation = 0;
  int64_t id = 0;
  std::optional<int64_t> table_id;
  std::string path;  // the whole
  SnapshotInterval interval;
};

// Every version of every such row, without those whose path cannot be told. An error of `visit`
// ends it.
absl::Status ForEachNamedFile(const ReadView& view, const TableDirectories& directories,
                              const std::function<absl::Status(const NamedFile&)>& visit);

// The paths that stand in several rows, in any spelling. Takes some 8 bytes a file while it is
// built.
class SharedPaths {
 public:
  // Of the rows that `counts` takes.
  static absl::StatusOr<SharedPaths> Find(const ReadView& view, const TableDirectories& directories,
                                          const std::function<bool(const NamedFile&)>& counts);

  bool empty() const { return hashes_.empty(); }
  // Whether the path may be one of them: true for all that are, and hardly any other.
  bool MayContain(std::string_view path) const;

 private:
  explicit SharedPaths(std::string_view data_path) : aliases_(data_path) {}
  uint64_t HashOf(std::string_view path) const;

  mutable PathAliases aliases_;
  std::vector<uint64_t> hashes_;  // sorted
};

// For the triggers of interchange/tables/file_guard.h: by each path that a client may schedule for
// such a file, the ids of all its rows that `counts` takes.
using SharedFileIds = std::map<std::string, std::vector<int64_t>>;
absl::StatusOr<SharedFileIds> FindSharedFileIds(
    const ReadView& view, const TableDirectories& directories,
    const std::function<bool(const NamedFile&)>& counts);

}  // namespace varve
