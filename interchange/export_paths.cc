#include "interchange/export_paths.h"

#include <optional>
#include <string_view>
#include <vector>

#include "absl/strings/str_split.h"

namespace varve {
namespace {

// Those that give the value of a column.
std::vector<std::string> PartitionFoldersOf(const std::string& path) {
  std::vector<std::string> folders = absl::StrSplit(path, '/');
  std::erase_if(folders,
                [](const std::string& folder) { return folder.find('=') == std::string::npos; });
  return folders;
}

}  // namespace

void ExportPaths::Adapt(const RelationSchema& relation, std::span<Datum> row) {
  if (relation.id != kDataFile) return;
  const auto cell = [&](std::string_view name) -> Datum& {
    return row[*relation.columns.Find(name)];
  };
  if (cell("mapping_id").is_null() || cell("path").is_null() || cell("table_id").is_null()) return;
  const int64_t table = cell("table_id").int64_value();
  const std::optional<std::string> stored = directories_.Resolve(
      table, cell("path").bytes(), cell("path_is_relative") != Datum::Bool(false));
  if (!stored.has_value()) return;
  const std::string listed = aliases_.AsListed(*stored);
  if (listed == *stored || !listed.starts_with(directories_.data_path()) ||
      PartitionFoldersOf(listed) != PartitionFoldersOf(*stored)) {
    return;
  }
  ScheduledPath path = directories_.ToStored(table, listed);
  path_ = std::move(path.path);
  cell("path") = Datum::Bytes(path_);
  cell("path_is_relative") = Datum::Bool(path.is_relative);
}

}  // namespace varve
