#include "lake/protect/held_files.h"

#include <algorithm>
#include <cassert>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>

#include "absl/time/time.h"
#include "base/file_url.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/retained.h"
#include "catalog/row_changes.h"
#include "catalog/upkeep/named_files.h"
#include "catalog/upkeep/path_aliases.h"
#include "catalog/upkeep/ref_files.h"
#include "lake/files/lake_storage.h"
#include "lake/files/owner_record.h"
#include "objects/data_bucket.h"
#include "objects/object_store.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// The held rows among the stored ones and those that the transaction has added.
absl::StatusOr<std::vector<QueuedFile>> ReadHeld(const RowTransaction& rows,
                                                 const TableDirectories& directories,
                                                 std::span<const FileHolder> holders) {
  const ReadView& base = rows.base();
  VARVE_ASSIGN_OR_RETURN(std::vector<QueuedFile> files,
                         ReadDeletionQueue(*base.state(), directories));
  const RelationRef queue = rows.directory()->FindById(kFilesScheduledForDeletion);
  if (rows.has_changes() && !queue->absent) {
    VARVE_RETURN_IF_ERROR(ForEachRow(
        rows, queue, {"path", "path_is_relative", "data_file_id"}, {.with_handles = true},
        [&](const RowReader& row) {
          if (row.IsNull(0) || !RowChanges::IsOwnName(*queue, row.handle())) return;
          files.push_back({{.id = row.IntOrNull(2),
                            .path = directories.FromScheduled(row.Text(0), row.Bool(1, true)),
                            .csn = base.csn() + 1},
                           row.handle()});
        }));
  }
  VARVE_RETURN_IF_ERROR(DecideHolds(base, directories, holders, &files));
  std::erase_if(files, [](const QueuedFile& file) { return file.hold == FileHold::kNone; });
  return files;
}

// DuckDB does not see these rows, or takes their files for orphans because of an alias.
absl::Status AddUnrecognizedFiles(const RowTransaction& rows, const TableDirectories& directories,
                                  std::set<std::string>* paths) {
  const ReadView& view = rows.base();
  VARVE_ASSIGN_OR_RETURN(const auto left, rows.RetainedAfterCommit());
  // As if all leases had expired: one may do so between two scans of the client.
  VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots retained,
                         FindRetained(*view.state(), /*held=*/{}, absl::InfiniteFuture()));
  PathAliases aliases(directories.data_path());
  return ForEachFileRow(view, directories, [&](const RowReader& row, std::string_view path) {
    if (aliases.IsUncertain(path) ||
        aliases.Respell(path).value_or("").starts_with(directories.data_path()) ||
        retained.IsReclaimable(row.begin(), row.end()) ||
        left->IsReclaimable(row.begin(), row.end())) {
      paths->emplace(path);
    }
    return absl::OkStatus();
  });
}

// A client lists the data path as it is now, however old its transaction is.
absl::Status AddLaterFiles(const ReadView& base, const ReadView& latest,
                           std::set<std::string>* paths) {
  if (latest.csn() <= base.csn() || !CheckHasLake(*latest.state()).ok()) return absl::OkStatus();
  absl::flat_hash_set<std::string> later;
  VARVE_RETURN_IF_ERROR(
      ForEachKnownFile(latest, [&](std::string_view path) { later.insert(std::string(path)); }));
  VARVE_RETURN_IF_ERROR(
      ForEachKnownFile(base, [&](std::string_view path) { later.erase(ToAbsl(path)); }));
  paths->insert(later.begin(), later.end());
  return absl::OkStatus();
}

// As a listing of the data path spells them. An uncertain path stands for all stored files of its
// name.
absl::StatusOr<std::vector<ScheduledPath>> AsScheduled(const std::set<std::string>& paths,
                                                       const ReadView& view,
                                                       const TableDirectories& directories) {
  PathAliases aliases(directories.data_path());
  std::vector<ScheduledPath> scheduled;
  scheduled.reserve(paths.size());
  std::set<std::string_view> uncertain;
  bool has_relative = false;
  for (const std::string& path : paths) {
    scheduled.push_back(directories.ToScheduled(aliases.AsListed(path)));
    if (aliases.IsUncertain(path)) uncertain.insert(FileNameOf(path));
    has_relative |= directories.data_path().starts_with('/') && !IsAbsolutePath(path);
  }
  if (uncertain.empty()) return scheduled;
  // A server that cannot see the data path cannot tell that a file is missing either.
  if (!has_relative && absl::IsFailedPrecondition(OpenLakeFolder(view).status())) return scheduled;
  VARVE_ASSIGN_OR_RETURN(const std::vector<ScheduledPath> stored,
                         AllStoredPaths(view, has_relative ? "a file was added by a relative path"
                                                           : "an added file may have been moved"));
  std::ranges::copy_if(stored, std::back_inserter(scheduled), [&](const ScheduledPath& file) {
    return uncertain.contains(FileNameOf(file.path));
  });
  return scheduled;
}

}  // namespace

absl::StatusOr<absl::flat_hash_set<std::string>> HeldQueueRows(
    const RowTransaction& rows, std::span<const FileHolder> holders) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories,
                         TableDirectories::Load(rows.base().state()));
  VARVE_ASSIGN_OR_RETURN(std::vector<QueuedFile> held, ReadHeld(rows, directories, holders));
  absl::flat_hash_set<std::string> handles;
  for (QueuedFile& file : held) handles.insert(std::move(file.handle));
  return handles;
}

absl::Status AddDeletedQueueRows(const ReadView& base, const ReadView& latest,
                                 absl::flat_hash_set<std::string>* handles) {
  if (latest.csn() <= base.csn()) return absl::OkStatus();
  absl::flat_hash_set<std::string> remaining;
  VARVE_RETURN_IF_ERROR(ForEachRow(latest, kFilesScheduledForDeletion, {}, {.with_handles = true},
                                   [&](const RowReader& row) { remaining.insert(row.handle()); }));
  return ForEachRow(base, kFilesScheduledForDeletion, {}, {.with_handles = true},
                    [&](const RowReader& row) {
                      if (!remaining.contains(row.handle())) handles->insert(row.handle());
                    });
}

absl::StatusOr<std::vector<ScheduledPath>> PathsToKeep(const RowTransaction& rows,
                                                       const ReadView& latest,
                                                       std::span<const FileHolder> holders) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories,
                         TableDirectories::Load(rows.base().state()));
  VARVE_ASSIGN_OR_RETURN(std::vector<QueuedFile> held, ReadHeld(rows, directories, holders));
  std::set<std::string> paths;
  for (QueuedFile& file : held) paths.insert(std::move(file.path));
  VARVE_RETURN_IF_ERROR(AddUnrecognizedFiles(rows, directories, &paths));
  VARVE_RETURN_IF_ERROR(AddLaterFiles(rows.base(), latest, &paths));
  VARVE_ASSIGN_OR_RETURN(std::vector<RefFile> of_refs, FilesOfRefs(*rows.base().state()));
  for (RefFile& file : of_refs) paths.insert(std::move(file.path));
  return AsScheduled(paths, rows.base(), directories);
}

absl::StatusOr<std::vector<ScheduledPath>> PathsToKeepOnRef(const RowTransaction& rows,
                                                            const ReadView& main) {
  std::set<std::string> paths;
  VARVE_RETURN_IF_ERROR(
      ForEachKnownFile(main, [&](std::string_view path) { paths.emplace(path); }));

  VARVE_ASSIGN_OR_RETURN(const TableDirectories of_ref,
                         TableDirectories::Load(rows.base().state()));
  PathAliases aliases(of_ref.data_path());
  const auto is_recognized = [&](const RowReader& row, const std::string& path) {
    return row.end() == kNoEnd && !aliases.IsUncertain(path);
  };
  for (const RelationId relation : kFileRelations) {
    VARVE_RETURN_IF_ERROR(ForEachFileRow(rows, rows.directory()->FindById(relation), of_ref, {},
                                         [&](const RowReader& row, const std::string& path) {
                                           if (is_recognized(row, path)) paths.erase(path);
                                           return absl::OkStatus();
                                         }));
  }
  return AsScheduled(paths, rows.base(), of_ref);
}

absl::Status AddFilesOfServer(const ReadView& view, std::vector<ScheduledPath>* paths) {
  VARVE_ASSIGN_OR_RETURN(const LakeStorage storage, LakeStorage::Open(view));
  const auto folder = DataFolder::Open(storage.directories().data_path(), OpenDataBucket);
  const absl::StatusOr<std::vector<std::string>> listed =
      folder.ok() ? (*folder)->List() : folder.status();
  if (!listed.ok())
    return folder.ok() && absl::IsUnavailable(listed.status()) ? listed.status() : absl::OkStatus();
  for (const std::string& path : *listed) {
    if (FileNameOf(path).starts_with(kOwnerRecordName) ||
        path.find("/_iceberg/") != std::string::npos) {
      paths->push_back(storage.directories().ToScheduled(path));
    }
  }
  return absl::OkStatus();
}

absl::Status AddPathsThatUrlsChange(const ReadView& view, const TableDirectories& directories,
                                    std::vector<ScheduledPath>* kept) {
  const std::string_view root = directories.data_path();
  const auto is_escaped = [](unsigned char c) {
    return c <= ' ' || c > '~' ||
           std::string_view("\"#<>?^`{}").find(static_cast<char>(c)) != std::string_view::npos;
  };
  std::set<std::string> paths;
  absl::Status status;
  const auto add = [&](std::string_view path) {
    const bool has_escapes = std::ranges::any_of(path, is_escaped);
    if (const std::string_view local = WithoutFileScheme(path); local.starts_with('/')) {
      if (root.starts_with('/') || has_escapes ||
          path.find_first_of("%\\") != std::string_view::npos)
        paths.emplace(local);
    } else if (has_escapes && SplitObjectPath(path).has_value() && path.starts_with(root)) {
      status = absl::FailedPreconditionError(
          StrCat("this client may take '", path, "' for an orphan; delete orphans with DuckDB"));
    }
  };
  for (const ScheduledPath& one : *kept) add(directories.FromScheduled(one.path, one.is_relative));
  // Not those of the deletion queue: ducklakepy's clean-up asks the same, and would spare them.
  VARVE_RETURN_IF_ERROR(ForEachNamedFile(
      view, directories, [&](std::string_view path, NamedBy /*by*/) { add(path); }));
  for (const std::string& path : paths) kept->push_back({.path = path});
  return status;
}

absl::Status AddPathsWithoutScheme(const ReadView& view, const TableDirectories& directories,
                                   std::vector<ScheduledPath>* kept) {
  absl::flat_hash_set<std::string> names;  // which no other spelling changes
  std::set<std::string> paths;  // also behind links, which the server's listing leaves out
  const auto add = [&](std::string_view path) {
    names.insert(std::string(FileNameOf(path)));
    paths.emplace(WithoutFileScheme(path));
  };
  for (const ScheduledPath& one : *kept) add(directories.FromScheduled(one.path, one.is_relative));
  VARVE_RETURN_IF_ERROR(ForEachKnownFile(view, add));
  if (names.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const auto stored,
                         AllStoredPaths(view, "the data path begins with 'file:'"));
  for (const ScheduledPath& one : stored) {
    if (!names.contains(ToAbsl(FileNameOf(one.path)))) continue;
    add(directories.FromScheduled(one.path, one.is_relative));
  }
  for (const std::string& path : paths) kept->push_back({.path = path});
  return absl::OkStatus();
}

absl::StatusOr<std::vector<ScheduledPath>> AllStoredPaths(const ReadView& view,
                                                          std::string_view reason) {
  VARVE_ASSIGN_OR_RETURN(const LakeStorage storage, LakeStorage::Open(view));
  absl::StatusOr<std::unique_ptr<DataFolder>> folder = storage.OpenFolder();
  absl::StatusOr<std::vector<std::string>> listed =
      folder.ok() ? (*folder)->List() : folder.status();
  if (!listed.ok()) {
    return absl::FailedPreconditionError(
        StrCat("no orphan may be deleted, because ", reason, "; and ", MessageOf(listed.status())));
  }
  std::vector<ScheduledPath> paths;
  for (const std::string& path : *listed) paths.push_back(storage.directories().ToScheduled(path));
  return paths;
}

}  // namespace varve
