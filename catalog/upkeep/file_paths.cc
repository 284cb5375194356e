#include "catalog/upkeep/file_paths.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "relations/relative_path.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

struct Place {
  SnapshotId begin = 0;
  std::string directory;
};

// Keeps the newest.
void Keep(SnapshotId begin, std::string directory, int64_t id,
          absl::flat_hash_map<int64_t, Place>* places) {
  const auto [it, added] = places->emplace(id, Place{.begin = begin, .directory = directory});
  if (!added && begin >= it->second.begin) {
    it->second = {.begin = begin, .directory = std::move(directory)};
  }
}

}  // namespace

absl::StatusOr<TableDirectories> TableDirectories::Load(std::shared_ptr<const CatalogState> state) {
  const SnapshotId last = state->last_snapshot;
  const ReadView view(std::move(state), last);
  TableDirectories result;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kMetadata, {"key", "value", "scope"}, {}, [&](const RowReader& row) {
        if (row.Text(0) == "data_path" && row.IsNull(2)) {
          result.data_path_ = row.Text(1);
        }
        result.is_clone_ |= row.Text(0) == kCloneOfSetting && row.IsNull(2);
        if (row.Text(0) == kReadablePathsSetting && row.IsNull(2)) {
          result.readable_roots_ = absl::StrSplit(ToAbsl(row.Text(1)), '\n', absl::SkipEmpty());
        }
      }));
  for (std::string& root : result.readable_roots_) {
    if (!root.ends_with('/')) root.push_back('/');
  }
  result.readable_roots_.insert(result.readable_roots_.begin(), result.data_path_);
  absl::flat_hash_map<int64_t, Place> schemas;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kSchema, {"schema_id", "path", "path_is_relative"},
                 {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                   Keep(row.begin(), ResolvePath(result.data_path_, row.Text(1), row.Bool(2, true)),
                        row.Int(0), &schemas);
                 }));
  absl::flat_hash_map<int64_t, Place> tables;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kTable, {"table_id", "schema_id", "path", "path_is_relative"},
      {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
        const bool is_relative = row.Bool(3, true);
        const auto schema = schemas.find(row.Int(1, -1));
        if (schema != schemas.end() || !is_relative) {
          Keep(
              row.begin(),
              ResolvePath(schema == schemas.end() ? "" : std::string_view(schema->second.directory),
                          row.Text(2), is_relative),
              row.Int(0), &tables);
        }
      }));
  for (auto& [table, place] : tables) {
    result.directories_.emplace(table, std::move(place.directory));
  }
  return result;
}

std::optional<std::string> TableDirectories::Resolve(std::optional<int64_t> table_id,
                                                     std::string_view path,
                                                     bool is_relative) const {
  if (!is_relative) {
    return std::string(path);
  }
  const auto directory = table_id.has_value() ? directories_.find(*table_id) : directories_.end();
  return directory == directories_.end()
             ? std::nullopt
             : std::optional<std::string>(StrCat(directory->second, path));
}

std::optional<std::string> TableDirectories::ReadableRootOf(std::string_view whole_path) const {
  const auto root = std::ranges::find_if(
      readable_roots_, [&](const std::string& one) { return whole_path.starts_with(one); });
  return root == readable_roots_.end() ? std::nullopt : std::optional(*root);
}

ScheduledPath TableDirectories::ToStored(int64_t table, std::string_view whole_path) const {
  const std::string& of_table = directories_.at(table);
  const bool is_relative = whole_path.starts_with(of_table);
  return {.path = std::string(whole_path.substr(is_relative ? of_table.size() : 0)),
          .is_relative = is_relative};
}

ScheduledPath TableDirectories::ToScheduled(std::string_view whole_path) const {
  if (whole_path.starts_with(data_path_)) {
    return {.path = std::string(whole_path.substr(data_path_.size())), .is_relative = true};
  }
  return {.path = std::string(whole_path), .is_relative = false};
}

std::string TableDirectories::FromScheduled(std::string_view path, bool is_relative) const {
  return ResolvePath(data_path_, path, is_relative);
}

}  // namespace varve
