#include "lake/protect/released_files.h"

#include <functional>
#include <optional>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "catalog/upkeep/named_files.h"
#include "relations/handle.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// Updates a row to the values it has, so that the commit fails if another transaction deletes it
// first. Otherwise two could each leave the scheduling of a shared file to the other.
absl::Status RelyOn(RowTransaction* rows, const RelationRef& relation, const RowReader& row) {
  const RowVersion version = {.handle = row.handle(), .begin = row.begin()};
  VARVE_ASSIGN_OR_RETURN(const std::optional<Row> values, rows->Read(relation, version));
  return values.has_value() ? rows->Update(relation, version, values->values()) : absl::OkStatus();
}

}  // namespace

void ReleasedFiles::NoteInsert(const RelationSchema& relation, std::span<const Datum> row) {
  if (relation.id != kFilesScheduledForDeletion) return;
  const Datum& path = row[*relation.columns.Find("path")];
  const Datum& is_relative = row[*relation.columns.Find("path_is_relative")];
  if (path.is_null()) return;
  scheduled_.emplace_back(
      row[*relation.columns.Find("data_file_id")],
      ScheduledPath{.path = std::string(path.bytes()),
                    .is_relative = is_relative.is_null() || is_relative.bool_value()});
}

absl::Status ReleasedFiles::NoteDelete(const RelationSchema& relation, const RowVersion& version) {
  expires_snapshots_ |= relation.id == kSnapshot;
  erases_data_files_ |= relation.id == kDataFile;
  if (relation.id != kDataFile && relation.id != kDeleteFile) return absl::OkStatus();
  DecodedHandle handle;
  VARVE_RETURN_IF_ERROR(
      DecodeHandle(relation, HandleWithoutOrdinal(relation, version.handle), &handle));
  if (!handle.key[0].is_null()) tables_.insert(handle.key[0].int64_value());
  return absl::OkStatus();
}

absl::Status ReleasedFiles::UnscheduleNeeded(RowTransaction* rows) const {
  if (scheduled_.empty() || tables_.empty()) return absl::OkStatus();
  const RelationRef queue = rows->directory()->FindById(kFilesScheduledForDeletion);
  if (queue->absent) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories,
                         TableDirectories::Load(rows->base().state()));
  absl::flat_hash_set<std::string> unneeded;
  for (const auto& [id, file] : scheduled_) {
    std::string path = directories.FromScheduled(file.path, file.is_relative);
    if (directories.IsOwn(directories.ToScheduled(path))) unneeded.insert(std::move(path));
  }
  VARVE_RETURN_IF_ERROR(
      RemoveNamedFiles(*rows, directories,
                       {.tables = expires_snapshots_ ? std::set<int64_t>() : tables_,
                        .reads_other_tables = expires_snapshots_,
                        .reads_data_files = expires_snapshots_ || erases_data_files_,
                        .on_found = std::bind_front(RelyOn, rows)},
                       &unneeded));
  for (const auto& entry : scheduled_) {
    const ScheduledPath& file = entry.second;
    if (unneeded.contains(directories.FromScheduled(file.path, file.is_relative))) continue;
    VARVE_RETURN_IF_ERROR(
        ForEachRow(*rows, queue, {"path"}, {.key_prefix = {entry.first}, .with_handles = true},
                   [&](const RowReader& row) {
                     return row.Text(0) == file.path ? rows->Delete(queue, {.handle = row.handle()})
                                                     : absl::OkStatus();
                   }));
  }
  return absl::OkStatus();
}

}  // namespace varve
