#include "catalog/upkeep/deletion_queue.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <string_view>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/upkeep/named_files.h"
#include "catalog/upkeep/path_aliases.h"
#include "store/version_cursor.h"

namespace varve {

Row ScheduledRow(const RelationSchema& queue, int64_t file_id, const ScheduledPath& path) {
  assert(queue.id == kFilesScheduledForDeletion);
  Row row(queue.columns.num_columns());
  row.Set(*queue.columns.Find("data_file_id"), Datum::Int64(file_id));
  row.SetBytes(*queue.columns.Find("path"), path.path);
  row.Set(*queue.columns.Find("path_is_relative"), Datum::Bool(path.is_relative));
  row.Set(*queue.columns.Find("schedule_start"), Datum::Int64(absl::ToUnixMicros(absl::Now())));
  return row;
}

absl::StatusOr<std::vector<QueuedFile>> ReadDeletionQueue(const CatalogState& state,
                                                          const TableDirectories& directories) {
  const RelationRef relation = state.directory->FindById(kFilesScheduledForDeletion);
  const RowDecoder decoder(
      relation,
      {*relation->columns.Find("data_file_id"), *relation->columns.Find("path"),
       *relation->columns.Find("path_is_relative"), *relation->columns.Find("schedule_start")});
  std::vector<QueuedFile> files;
  DecodedHandle scratch;
  std::array<Datum, 4> values;
  const auto& [id, path, is_relative, start] = values;
  VersionCursor cursor(state, relation, VersionSet::kLive, "");
  VARVE_RETURN_IF_ERROR(cursor.Start());
  while (cursor.valid()) {
    const StoredVersion& row = cursor.version();
    VARVE_RETURN_IF_ERROR(
        decoder.Decode(row.handle, row.begin, row.end, row.payload, &scratch, values));
    if (!path.is_null()) {
      files.push_back(
          {{.id = id.is_null() ? std::nullopt : std::optional(id.int64_value()),
            .path = directories.FromScheduled(path.bytes(),
                                              is_relative.is_null() || is_relative.bool_value()),
            .scheduled = start.is_null() ? std::nullopt
                                         : std::optional(absl::FromUnixMicros(start.int64_value())),
            .csn = row.csn},
           std::string(row.handle),
           start == Datum::Int64(kScheduledNever) ? FileHold::kMoved : FileHold::kNone});
    }
    VARVE_RETURN_IF_ERROR(cursor.Next());
  }
  return files;
}

absl::Status DecideHolds(const ReadView& view, const TableDirectories& directories,
                         std::span<const FileHolder> holders, std::vector<QueuedFile>* files) {
  if (files->empty()) return absl::OkStatus();
  // By path, because one that was scheduled twice is held if either row is.
  absl::flat_hash_map<std::string, std::pair<FileHold, size_t>> holds;
  PathAliases aliases(directories.data_path());
  const auto hold_of = [&](const QueuedFile& file) -> auto& {
    return holds[aliases.Resolve(file.path)];
  };
  for (const QueuedFile& file : *files) {
    auto& hold = hold_of(file);
    const auto holder =
        std::ranges::find_if(holders, [&](const FileHolder& one) { return one.Holds(file); });
    // A path that begins with the data path may leave it again.
    const std::string plain = aliases.Resolve(file.path);
    if (hold.first == FileHold::kMoved || file.hold == FileHold::kMoved) {
      hold.first = FileHold::kMoved;
    } else if (!directories.IsOwn(directories.ToScheduled(file.path)) ||
               !directories.IsOwn(directories.ToScheduled(plain))) {
      hold.first = FileHold::kOrigin;
    } else if (holder != holders.end()) {
      hold = {FileHold::kHolder, holder - holders.begin()};
    }
  }
  // By file name: what names it at all, and what does so by an uncertain path.
  absl::flat_hash_map<std::string_view, std::pair<FileHold, FileHold>> namesakes;
  for (const QueuedFile& file : *files) namesakes[FileNameOf(file.path)];
  VARVE_RETURN_IF_ERROR(ForEachNamedFile(view, directories, [&](std::string_view path, NamedBy by) {
    const auto namesake = namesakes.find(FileNameOf(path));
    if (namesake == namesakes.end()) return;
    const FileHold hold = by == NamedBy::kRow ? FileHold::kRow : FileHold::kRef;
    namesake->second.first = hold;
    if (aliases.IsUncertain(path)) namesake->second.second = hold;
    if (const auto found = holds.find(aliases.Resolve(path)); found != holds.end())
      found->second.first = hold;
  }));
  for (QueuedFile& file : *files) {
    std::tie(file.hold, file.holder) = hold_of(file);
    const auto [by_any, by_uncertain] = namesakes.at(FileNameOf(file.path));
    if (file.hold == FileHold::kNone && by_any != FileHold::kNone)
      file.hold = aliases.IsUncertain(file.path) ? by_any : by_uncertain;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<QueuedFile>> ReadQueueWithHolds(const ReadView& view,
                                                           std::span<const FileHolder> holders) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  VARVE_ASSIGN_OR_RETURN(std::vector<QueuedFile> files,
                         ReadDeletionQueue(*view.state(), directories));
  VARVE_RETURN_IF_ERROR(DecideHolds(view, directories, holders, &files));
  return files;
}

}  // namespace varve
