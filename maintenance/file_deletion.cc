#include "maintenance/file_deletion.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/time/clock.h"
#include "base/failpoint.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_queue.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/ref_files.h"
#include "lake/protect/clean_ups.h"
#include "maintenance/lake_folder.h"

namespace varve {
namespace {

// A restore that needs scheduled files has to wait for a whole step.
constexpr absl::Duration kLongestDeletionStep = absl::Seconds(2);
constexpr size_t kMostDeletionsPerStep = 2'000;
constexpr absl::Duration kOrphanAge = absl::Hours(72);
constexpr size_t kMostOrphanedShare = 10;  // one in so many

std::string FileNameOf(std::string_view path) {
  return std::string(path.substr(path.rfind('/') + 1));
}

// A path that is scheduled twice is as old as its later row.
std::vector<QueuedFile> FilesDue(std::vector<QueuedFile> queue, const TableDirectories& directories,
                                 absl::Time older_than) {
  absl::flat_hash_set<std::string> recent;
  for (const QueuedFile& file : queue) {
    if (file.scheduled.value_or(absl::InfiniteFuture()) >= older_than) recent.insert(file.path);
  }
  std::erase_if(queue, [&](const QueuedFile& file) {
    return recent.contains(file.path) || !directories.ToScheduled(file.path).is_relative;
  });
  return queue;
}

// Returns whether files are left for another step.
absl::StatusOr<bool> DeleteSomeFiles(Catalog* catalog, absl::Time older_than,
                                     MaintenanceEvent* event) {
  RowTransaction rows(catalog);
  const ReadView& view = rows.base();
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  VARVE_ASSIGN_OR_RETURN(std::vector<QueuedFile> queue,
                         ReadDeletionQueue(*view.state(), directories));
  std::vector<QueuedFile> due = FilesDue(std::move(queue), directories, older_than);
  VARVE_RETURN_IF_ERROR(DecideHolds(
      view, directories, FindOldestHolder(*view.state(), catalog->views(), absl::Now()), &due));
  std::erase_if(due, [](const QueuedFile& file) { return file.hold != FileHold::kNone; });
  if (due.empty()) return false;
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DataFolder> folder,
                         OpenLakeFolder(view, directories));
  const CleanUps::Token clean_up = catalog->listener<CleanUps>().Begin(view.csn());
  if (clean_up == nullptr) return absl::AbortedError("a restore has taken scheduled files back");
  // A commit shows that this server is still the writer, and not one that has been replaced.
  VARVE_RETURN_IF_ERROR(catalog->Commit({.prepare = [](Commit& commit) {
    commit.PutDefault("fence", std::nullopt);
    return absl::OkStatus();
  }}));
  const RelationRef relation = rows.directory()->FindById(kFilesScheduledForDeletion);
  const absl::Time deadline = absl::Now() + kLongestDeletionStep;
  absl::Status failure;
  size_t tried = 0;
  size_t deleted = 0;
  for (; tried < due.size() && deleted < kMostDeletionsPerStep && absl::Now() < deadline; ++tried) {
    const absl::Status removed = folder->Remove(due[tried].path);
    failure.Update(removed);
    if (!removed.ok()) continue;
    VARVE_RETURN_IF_ERROR(rows.Delete(relation, {.handle = due[tried].handle}));
    ++deleted;
  }
  VARVE_FAILPOINT("delete/before_rows");
  VARVE_RETURN_IF_ERROR(rows.Commit().status());
  event->files_removed += static_cast<int64_t>(deleted);
  if (deleted > 0 && tried < due.size()) return true;
  VARVE_RETURN_IF_ERROR(failure);
  return false;
}

absl::Status RemoveKnownFiles(const ReadView& view, const TableDirectories& directories,
                              absl::flat_hash_set<std::string>* paths) {
  VARVE_ASSIGN_OR_RETURN(const auto queue, ReadDeletionQueue(*view.state(), directories));
  for (const QueuedFile& file : queue) paths->erase(FileNameOf(file.path));
  VARVE_ASSIGN_OR_RETURN(const std::vector<RefFile> of_refs, FilesOfRefs(*view.state()));
  for (const RefFile& file : of_refs) paths->erase(FileNameOf(file.path));
  return ForEachFileRow(view, directories, [&](const RowReader& /*row*/, std::string_view path) {
    paths->erase(FileNameOf(path));
    return absl::OkStatus();
  });
}

}  // namespace

absl::Status DeleteScheduledFiles(Catalog* catalog, absl::Time older_than,
                                  const std::function<bool()>& is_cancelled,
                                  MaintenanceEvent* event) {
  for (bool has_more = true; has_more;) {
    if (is_cancelled()) return absl::CancelledError("the deletion of files was canceled");
    VARVE_ASSIGN_OR_RETURN(has_more, DeleteSomeFiles(catalog, older_than, event));
  }
  return absl::OkStatus();
}

absl::Status ScanForOrphans(const Catalog& catalog, bool deletes, absl::Time now,
                            MaintenanceEvent* event) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories before,
                         TableDirectories::Load(catalog.LatestState()));
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DataFolder> folder,
                         OpenLakeFolder(catalog.Current(), before));
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> stored, folder->List());
  // By file name, which is unique: a row may spell the folder in another way.
  absl::flat_hash_set<std::string> unknown;
  for (const std::string& path : stored) {
    if (FileNameOf(path).starts_with("ducklake-")) unknown.emplace(FileNameOf(path));
  }
  const ReadView view = catalog.Current();  // after the listing, so it has the files' commits
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  VARVE_RETURN_IF_ERROR(RemoveKnownFiles(view, directories, &unknown));
  std::vector<std::string> orphans;
  std::ranges::copy_if(stored, std::back_inserter(orphans),
                       [&](const std::string& path) { return unknown.contains(FileNameOf(path)); });
  std::map<std::string, absl::Time> suspects =
      catalog.listener<MaintenanceJournal>().NoteOrphans(orphans, now);
  event->detail = StrCat(orphans.size(), " of ", stored.size(), " files are not in the catalog");
  if (!deletes) return absl::OkStatus();
  std::erase_if(suspects, [&](const auto& entry) { return now - entry.second < kOrphanAge; });
  if (suspects.size() * kMostOrphanedShare > stored.size()) {
    return absl::FailedPreconditionError(
        StrCat(event->detail, "; none is deleted, because another lake may share the data path"));
  }
  for (const auto& [path, since] : suspects) {
    VARVE_RETURN_IF_ERROR(folder->Remove(path));
    ++event->files_removed;
  }
  return absl::OkStatus();
}

}  // namespace varve
