#include "lake/shared_paths.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/status.h"
#include "relations/row_reader.h"

namespace varve {

absl::Status ForEachNamedFile(const ReadView& view, const TableDirectories& directories,
                              const std::function<absl::Status(const NamedFile&)>& visit) {
  for (const RelationId relation : kFileRelations) {
    VARVE_RETURN_IF_ERROR(
        ForEachFileRow(view, view.relations().FindById(relation), directories, {},
                       [&](const RowReader& row, std::string path) {
                         return visit({.relation = relation,
                                       .id = row.Int(0, -1),
                                       .table_id = row.IntOrNull(1),
                                       .path = std::move(path),
                                       .interval = {.begin = row.begin(), .end = row.end()}});
                       }));
  }
  return absl::OkStatus();
}

absl::StatusOr<SharedPaths> SharedPaths::Find(const ReadView& view,
                                              const TableDirectories& directories,
                                              const std::function<bool(const NamedFile&)>& counts) {
  SharedPaths shared(directories.data_path());
  std::vector<uint64_t> all;
  VARVE_RETURN_IF_ERROR(ForEachNamedFile(view, directories, [&](const NamedFile& file) {
    if (counts(file)) {
      all.push_back(shared.HashOf(file.path));
    }
    return absl::OkStatus();
  }));
  std::sort(all.begin(), all.end());
  for (size_t i = 1; i < all.size(); ++i) {
    if (all[i] == all[i - 1] && (shared.hashes_.empty() || shared.hashes_.back() != all[i])) {
      shared.hashes_.push_back(all[i]);
    }
  }
  return shared;
}

bool SharedPaths::MayContain(std::string_view path) const {
  return std::binary_search(hashes_.begin(), hashes_.end(), HashOf(path));
}

uint64_t SharedPaths::HashOf(std::string_view path) const {
  const std::optional<std::string> respelt = aliases_.Respell(path);
  return std::hash<std::string_view>()(respelt.has_value() ? *respelt : path);
}

absl::StatusOr<SharedFileIds> FindSharedFileIds(
    const ReadView& view, const TableDirectories& directories,
    const std::function<bool(const NamedFile&)>& counts) {
  VARVE_ASSIGN_OR_RETURN(const SharedPaths shared, SharedPaths::Find(view, directories, counts));
  if (shared.empty()) return SharedFileIds();
  struct SharedFile {
    std::set<std::string> spellings;
    std::vector<int64_t> ids;
  };
  std::map<std::string, SharedFile> files;
  PathAliases aliases(directories.data_path());
  VARVE_RETURN_IF_ERROR(ForEachNamedFile(view, directories, [&](const NamedFile& row) {
    if (counts(row) && shared.MayContain(row.path)) {
      SharedFile& file = files[aliases.AsListed(row.path)];
      file.spellings.insert(directories.ToScheduled(row.path).path);
      file.ids.push_back(row.id);
    }
    return absl::OkStatus();
  }));
  SharedFileIds ids;
  for (auto& [path, file] : files) {
    file.spellings.insert(directories.ToScheduled(path).path);  // as in an export
    for (const std::string& spelling : file.spellings) {
      ids[spelling].insert(ids[spelling].end(), file.ids.begin(), file.ids.end());
    }
  }
  return ids;
}

}  // namespace varve
