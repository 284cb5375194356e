#include "catalog/upkeep/deletion_queue.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/file_leases.h"
#include "catalog/upkeep/ref_files.h"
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

std::vector<FileHolder> FindHolders(const CatalogState& state, const ViewRegistry& views,
                                    absl::Time now) {
  std::vector<FileHolder> holders;
  for (const auto& [name, pin] : *state.pins) {
    if (!IsExpired(pin, now) && pin.csn < state.csn) {
      holders.push_back({.csn = pin.csn,
                         .description = StrCat(pin.expires.has_value() ? "lease '" : "pin '", name,
                                               "' on snapshot ", pin.snapshot)});
    }
  }
  if (const auto leases = ReadFileLeases(state, now); !leases.ok()) {
    holders.push_back({.csn = 0, .description = std::string(MessageOf(leases.status()))});
  } else if (!leases->empty()) {
    holders.push_back(
        {.csn = leases->front().csn, .description = "a lease of the Iceberg catalog"});
  }
  if (const Csn reader = views.OldestCsn().value_or(state.csn); reader < state.csn) {
    holders.push_back({.csn = reader, .description = "a reader of this process"});
  }
  return holders;
}

std::optional<FileHolder> FindOldestHolder(const CatalogState& state, const ViewRegistry& views,
                                           absl::Time now) {
  const std::vector<FileHolder> holders = FindHolders(state, views, now);
  if (holders.empty()) return std::nullopt;
  return *std::ranges::min_element(holders, {}, &FileHolder::csn);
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
      files.push_back({.handle = std::string(row.handle),
                       .id = id.is_null() ? std::nullopt : std::optional(id.int64_value()),
                       .path = directories.FromScheduled(
                           path.bytes(), is_relative.is_null() || is_relative.bool_value()),
                       .scheduled = start.is_null()
                                        ? std::nullopt
                                        : std::optional(absl::FromUnixMicros(start.int64_value())),
                       .csn = row.csn});
    }
    VARVE_RETURN_IF_ERROR(cursor.Next());
  }
  return files;
}

absl::Status DecideHolds(const ReadView& view, const TableDirectories& directories,
                         const std::optional<FileHolder>& oldest, std::vector<QueuedFile>* files) {
  if (files->empty()) return absl::OkStatus();
  // By path, because one that was scheduled twice is held if either row is.
  absl::flat_hash_map<std::string_view, FileHold> holds;
  for (const QueuedFile& file : *files) {
    FileHold& hold = holds[file.path];
    if (!directories.IsOwn(directories.ToScheduled(file.path))) {
      hold = FileHold::kOrigin;
    } else if (oldest.has_value() && oldest->csn < file.csn) {
      hold = FileHold::kHolder;
    }
  }
  VARVE_ASSIGN_OR_RETURN(const std::vector<RefFile> of_refs, FilesOfRefs(*view.state()));
  for (const RefFile& file : of_refs) {
    if (const auto found = holds.find(file.path); found != holds.end()) {
      found->second = FileHold::kRef;
    }
  }
  VARVE_RETURN_IF_ERROR(
      ForEachFileRow(view, directories, [&](const RowReader& /*row*/, std::string_view path) {
        const auto found = holds.find(path);
        if (found != holds.end()) found->second = FileHold::kRow;
        return absl::OkStatus();
      }));
  for (QueuedFile& file : *files) file.hold = holds.at(file.path);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<QueuedFile>> ReadQueueWithHolds(
    const ReadView& view, const std::optional<FileHolder>& oldest) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  VARVE_ASSIGN_OR_RETURN(std::vector<QueuedFile> files,
                         ReadDeletionQueue(*view.state(), directories));
  VARVE_RETURN_IF_ERROR(DecideHolds(view, directories, oldest, &files));
  return files;
}

}  // namespace varve
