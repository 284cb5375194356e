// Whether a lake still names a file. A restored file is registered again under its path, and a
// table may add the file of another, so one row does not tell.
//
// ForEachNamedFile decides what may be deleted. The others only keep a file out of the deletion
// queue until its last row goes; they compare paths as they are spelled, and ask no ref.
//
// Thread-safety: as the view or the transaction.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/path_aliases.h"
#include "catalog/upkeep/reclaimable.h"
#include "relations/payload_codec.h"

namespace varve {

enum class NamedBy : uint8_t { kRef, kRow };

// Visits the full paths that a branch or tag names, and then those of all stored file rows of the
// view, retained or not. A path may come more than once, and one with an alias also comes
// without it (path_aliases.h). The deletion queue names none.
absl::Status ForEachNamedFile(const ReadView& view, const TableDirectories& directories,
                              absl::FunctionRef<void(std::string_view path, NamedBy by)> visit);

// The same, and the paths of the deletion queue.
absl::Status ForEachKnownFile(const ReadView& view,
                              absl::FunctionRef<void(std::string_view)> visit);

// Those of the full paths that are deletable, and that ForEachKnownFile does not visit.
// List them before taking the view, so that it has their commits.
absl::StatusOr<std::vector<std::string>> FindOrphans(
    const ReadView& view, std::span<const std::string> stored,
    absl::FunctionRef<bool(std::string_view path)> is_deletable = IsClientFile);

struct NameSearch {
  std::set<int64_t> tables;  // are read first, because a file that stays is mostly named there
  bool reads_other_tables = true;
  bool reads_data_files = true;  // false: the paths are those of delete files
  // Called with the first row that names each of the paths; may be null.
  std::function<absl::Status(const RelationRef& relation, const RowReader& row)> on_found;
};
// Removes the full paths that a file row of the transaction names.
absl::Status RemoveNamedFiles(const RowTransaction& rows, const TableDirectories& directories,
                              const NameSearch& search, absl::flat_hash_set<std::string>* paths);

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
  // A path that some file has which stays.
  void Note(std::string whole_path);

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
