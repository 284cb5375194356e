#include "lake/protect/stale_clients.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/upkeep/named_files.h"
#include "catalog/upkeep/path_aliases.h"
#include "lake/files/lake_storage.h"
#include "lake/files/owner_record.h"
#include "lake/protect/computed_rows.h"
#include "objects/data_bucket.h"
#include "objects/data_folder.h"
#include "objects/object_store.h"
#include "relations/relative_path.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

class ReplacingRows : public ComputedRows {
 public:
  using ComputedRows::ComputedRows;

  bool HidesAny() const override { return true; }
  absl::StatusOr<bool> Hides(std::string_view /*handle*/, SnapshotId /*begin*/) override {
    return true;
  }
};

// Empty if it is gone, or if this process cannot look.
std::vector<std::string> ListFormerPath(const std::string& path) {
  const absl::StatusOr<std::unique_ptr<DataFolder>> folder = DataFolder::Open(path, OpenDataBucket);
  return folder.ok() ? (*folder)->List().value_or(std::vector<std::string>())
                     : std::vector<std::string>();
}

}  // namespace

absl::Status KeepFilesOfFormerPaths(const ReadView& view, std::span<const std::string> former,
                                    std::vector<ScheduledPath>* kept) {
  if (former.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  const std::string& data_path = directories.data_path();
  std::vector<ScheduledPath> full;
  const auto keep = [&](std::string_view path) { full.push_back({.path = std::string(path)}); };
  for (const std::string& folder : former) {
    for (const std::string& path : ListFormerPath(folder)) {
      if (!path.starts_with(data_path)) keep(path);
    }
  }
  if (std::ranges::any_of(former,
                          [&](const auto& one) { return FoldersOverlap(one, data_path); })) {
    for (const ScheduledPath& one : *kept)
      keep(directories.FromScheduled(one.path, one.is_relative));
    VARVE_RETURN_IF_ERROR(ForEachKnownFile(view, keep));
  }
  kept->insert(kept->end(), full.begin(), full.end());
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<ScanOverlay>> QueueWithFullPaths(
    const RowTransaction& rows, const absl::flat_hash_set<std::string>& hidden) {
  VARVE_ASSIGN_OR_RETURN(const auto directories, TableDirectories::Load(rows.base().state()));
  const RelationRef queue = rows.directory()->FindById(kFilesScheduledForDeletion);
  std::vector<Row> shown;
  const auto show = [&](const RowReader& stored) -> absl::Status {
    if (hidden.contains(stored.handle())) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(std::optional<Row> row, rows.Read(queue, {.handle = stored.handle()}));
    if (!row.has_value()) return absl::OkStatus();
    if (!stored.IsNull(0)) {
      row->SetBytes(*queue->columns.Find("path"),
                    directories.FromScheduled(stored.Text(0), stored.Bool(1, true)));
      row->Set(*queue->columns.Find("path_is_relative"), Datum::Bool(false));
    }
    shown.push_back(*std::move(row));
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(
      ForEachRow(rows, queue, {"path", "path_is_relative"}, {.with_handles = true}, show));
  const size_t count = shown.size();
  return std::make_unique<ReplacingRows>(queue, count,
                                         [shown = std::move(shown)](size_t i) { return shown[i]; });
}

}  // namespace varve
