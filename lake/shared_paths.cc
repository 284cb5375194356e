#include "lake/shared_paths.h"

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

uint64_t HashOf(std::string_view path) {
  return std::hash<std::string_view>()(path);
}

}  // namespace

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
  std::vector<uint64_t> all;
  VARVE_RETURN_IF_ERROR(ForEachNamedFile(view, directories, [&](const NamedFile& file) {
    if (counts(file)) {
      all.push_back(HashOf(file.path));
    }
    return absl::OkStatus();
  }));
  std::sort(all.begin(), all.end());
  SharedPaths shared;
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

}  // namespace varve
