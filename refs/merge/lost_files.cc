#include "refs/merge/lost_files.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/upkeep/file_paths.h"
#include "lake/files/lake_storage.h"

namespace varve {
namespace {

// Their tables, by full path.
std::map<std::string, int64_t> FilesAddedBy(const BranchChanges& changes,
                                            const TableDirectories& directories) {
  std::map<std::string, int64_t> added;
  for (const RelationId id : kFileRelations) {
    const ChangedRelation& files = changes.Of(id);
    for (const ChangedVersion& version : files.versions) {
      if (version.before.has_value()) continue;
      const Row& row = version.row();
      const std::optional<int64_t> table = files.OwnerOf(row);
      std::optional<std::string> path = directories.Resolve(
          table, files.Text(row, "path"),
          row[*files.schema->columns.Find("path_is_relative")] != Datum::Bool(false));
      if (table.has_value() && path.has_value()) {
        added.emplace(*std::move(path), *table);
      }
    }
  }
  return added;
}

}  // namespace

absl::Status FindLostFiles(const MergeSides& sides, const BranchChanges& changes,
                           ObjectChanges* objects) {
  if (changes.Of(kDataFile).versions.empty() && changes.Of(kDeleteFile).versions.empty()) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories,
                         TableDirectories::Load(sides.branch.state()));
  const std::map<std::string, int64_t> added = FilesAddedBy(changes, directories);
  std::vector<std::string> paths;
  paths.reserve(added.size());
  for (const auto& [path, table] : added) paths.push_back(path);
  VARVE_ASSIGN_OR_RETURN(const LakeStorage storage, LakeStorage::Open(sides.main));
  std::vector<std::string> missing = storage.FindMissing(paths).missing;
  const auto is_inside = [&](const std::string& path) {
    return path.starts_with(directories.data_path());
  };
  // Empty folders may be a mount point.
  if (!missing.empty() &&
      std::ranges::count_if(missing, is_inside) == std::ranges::count_if(paths, is_inside) &&
      storage.Look().value_or(Sight::kNothing) != Sight::kFiles) {
    std::erase_if(missing, is_inside);
  }
  for (const std::string& path : missing) {
    (*objects)[added.at(path)].Refuse(StrCat("the branch's file ", path, " is not in storage"));
  }
  return absl::OkStatus();
}

}  // namespace varve
