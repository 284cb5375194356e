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
#include "base/steady_time.h"
#include "base/strings.h"
#include "catalog/commit_log.h"
#include "catalog/commit_queue.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/named_files.h"
#include "catalog/upkeep/path_aliases.h"
#include "lake/files/clean_ups.h"
#include "lake/files/lake_storage.h"
#include "lake/files/other_lakes.h"
#include "lake/files/ownership.h"

namespace varve {
namespace {

// A restore that needs scheduled files has to wait for a whole step.
constexpr size_t kMostDeletionsPerStep = 2'000;
// A client may have read the queue and stay idle.
constexpr absl::Duration kLongestWaitForClients = absl::Seconds(5);
constexpr absl::Duration kOrphanAge = absl::Hours(72);
constexpr size_t kMostOrphanedShare = 10;  // one in so many

// A path that is scheduled twice is as old as its later row.
std::vector<QueuedFile> FilesDue(std::vector<QueuedFile> queue, const TableDirectories& directories,
                                 const IsDue& is_due) {
  absl::flat_hash_set<std::string> recent;
  for (const QueuedFile& file : queue) {
    if (!is_due(file)) recent.insert(file.path);
  }
  std::erase_if(queue, [&](const QueuedFile& file) {
    return recent.contains(file.path) || !IsClientFile(file.path) ||
           !directories.ToScheduled(file.path).is_relative;
  });
  return queue;
}

struct DeletionRight {
  FileOwnership ownership;
  absl::Time until;  // by SteadyNow
};

absl::StatusOr<DeletionRight> AskToDelete(Catalog* catalog) {
  VARVE_RETURN_IF_ERROR(catalog->CheckWritable());
  VARVE_RETURN_IF_ERROR(catalog->commit_log().Confirm(&catalog->store()));
  const absl::Time asked = SteadyNow();
  VARVE_ASSIGN_OR_RETURN(FileOwnership ownership, ClaimDataPath(catalog));
  return DeletionRight{.ownership = std::move(ownership), .until = asked + kOwnerRecordLease};
}

absl::Status StorageIsTooSlow() {
  return absl::AbortedError("reading the owner record has taken too long");
}

void LeaveHeld(const FileOwnership& ownership, std::vector<QueuedFile>* due) {
  if (!ownership.holder.has_value()) return;
  absl::flat_hash_set<std::string> held;
  for (const QueuedFile& file : *due) {
    if (ownership.holder->Holds(file)) held.insert(file.path);
  }
  std::erase_if(*due, [&](const QueuedFile& file) { return held.contains(file.path); });
}

void WaitForCleanUps(const CleanUps& clean_ups, absl::Time deadline) {
  while (!clean_ups.Generation().has_value() && SteadyNow() < deadline) {
    absl::SleepFor(absl::Milliseconds(10));
  }
}

// Returns whether files are left for another step. Until `yields_until`, it leaves them all while
// another clean-up is under way.
absl::StatusOr<bool> DeleteSomeFiles(Catalog* catalog, const IsDue& is_due, absl::Time yields_until,
                                     MaintenanceEvent* event) {
  RowTransaction rows(catalog);
  const ReadView& view = rows.base();
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  VARVE_ASSIGN_OR_RETURN(std::vector<QueuedFile> queue,
                         ReadDeletionQueue(*view.state(), directories));
  std::vector<QueuedFile> due = FilesDue(std::move(queue), directories, is_due);
  if (due.empty()) return false;
  std::vector<FileHolder> holders = FindHolders(*catalog, *view.state(), absl::Now());
  VARVE_ASSIGN_OR_RETURN(holders.emplace_back(), HolderOfOtherLakes(*catalog, view));
  VARVE_RETURN_IF_ERROR(DecideHolds(view, directories, holders, &due));
  std::erase_if(due, [](const QueuedFile& file) { return file.hold != FileHold::kNone; });
  if (due.empty()) return false;
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DataFolder> folder, OpenLakeFolder(view));
  VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership, ReadOwnership(*catalog, view));
  LeaveHeld(ownership, &due);
  if (due.empty()) return false;  // without a commit

  auto& clean_ups = catalog->listener<CleanUps>();
  CleanUps::Token clean_up = clean_ups.Begin(view.csn());
  if (clean_up == nullptr) return absl::AbortedError("a restore has taken scheduled files back");
  const CleanUps::Token exclusion = clean_ups.TryExcludeClients();
  if (exclusion == nullptr && SteadyNow() < yields_until) {
    clean_up.reset();
    WaitForCleanUps(clean_ups, yields_until);
    return true;
  }
  VARVE_ASSIGN_OR_RETURN(const DeletionRight right, AskToDelete(catalog));
  LeaveHeld(right.ownership, &due);
  if (SteadyNow() >= right.until) return StorageIsTooSlow();
  const RelationRef relation = rows.directory()->FindById(kFilesScheduledForDeletion);
  absl::Status failure;
  size_t tried = 0;
  size_t deleted = 0;
  for (; tried < due.size() && deleted < kMostDeletionsPerStep && SteadyNow() < right.until;
       ++tried) {
    const absl::Status removed = folder->Remove(due[tried].path);
    // A path with dots or links is left to DuckDB, as is one outside the data path.
    if (!absl::IsInvalidArgument(removed)) failure.Update(removed);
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

// Removes the owner records, and the files in folders below the data path that have their own.
absl::Status RemoveOtherLakes(const Catalog& catalog, std::vector<std::string>* stored) {
  VARVE_ASSIGN_OR_RETURN(const auto nested, FindNestedLakes(catalog, catalog.Current(), *stored));
  std::erase_if(*stored, [&](const std::string& path) {
    return FileNameOf(path).starts_with(kOwnerRecordName) ||
           std::ranges::any_of(nested,
                               [&](const auto& folder) { return path.starts_with(folder); });
  });
  return absl::OkStatus();
}

absl::Status DeleteOrphans(Catalog* catalog, DataFolder* folder,
                           const std::map<std::string, absl::Time>& orphans,
                           const std::function<bool()>& is_cancelled, MaintenanceEvent* event) {
  for (auto orphan = orphans.begin(); orphan != orphans.end();) {
    if (is_cancelled()) return absl::CancelledError("the deletion of orphans was canceled");
    VARVE_ASSIGN_OR_RETURN(const DeletionRight right, AskToDelete(catalog));
    if (right.ownership.kind != FileOwnership::Kind::kOwner) {
      StrAppend(&event->detail, "; they stay, because ", right.ownership.Explanation());
      break;
    }
    const std::shared_ptr<const CatalogState> state = catalog->LatestState();
    const std::vector<FileHolder> holders = FindHolders(*catalog, *state, absl::Now());
    VARVE_ASSIGN_OR_RETURN(const FileHolder* const holder, HolderOfForgottenFiles(*state, holders));
    if (holder != nullptr) {
      StrAppend(&event->detail, "; they stay for ", holder->description);
      break;
    }
    if (SteadyNow() >= right.until) return StorageIsTooSlow();
    for (; orphan != orphans.end() && SteadyNow() < right.until; ++orphan) {
      VARVE_RETURN_IF_ERROR(folder->Remove(orphan->first));
      ++event->files_removed;
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status DeleteScheduledFiles(Catalog* catalog, const IsDue& is_due,
                                  const std::function<bool()>& is_cancelled,
                                  MaintenanceEvent* event) {
  const absl::Time yields_until = SteadyNow() + kLongestWaitForClients;
  for (bool has_more = true; has_more;) {
    if (is_cancelled()) return absl::CancelledError("the deletion of files was canceled");
    VARVE_ASSIGN_OR_RETURN(has_more, DeleteSomeFiles(catalog, is_due, yields_until, event));
  }
  return absl::OkStatus();
}

absl::Status DeleteScheduledFiles(Catalog* catalog, absl::Time older_than,
                                  const std::function<bool()>& is_cancelled,
                                  MaintenanceEvent* event) {
  const auto is_old = [older_than](const QueuedFile& file) {
    return file.scheduled.value_or(absl::InfiniteFuture()) < older_than;
  };
  return DeleteScheduledFiles(catalog, is_old, is_cancelled, event);
}

absl::Status ScanForOrphans(Catalog* catalog, bool deletes, absl::Time now,
                            const std::function<bool()>& is_cancelled, MaintenanceEvent* event) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DataFolder> folder,
                         OpenLakeFolder(catalog->Current()));
  VARVE_ASSIGN_OR_RETURN(std::vector<std::string> stored, folder->List());
  VARVE_RETURN_IF_ERROR(RemoveOtherLakes(*catalog, &stored));
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> orphans,
                         FindOrphans(catalog->Current(), stored));
  std::map<std::string, absl::Time> suspects =
      catalog->listener<MaintenanceJournal>().NoteOrphans(orphans, now);
  event->detail = StrCat(orphans.size(), " of ", stored.size(), " files are not in the catalog");
  if (!deletes) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const auto enclosing, FindEnclosingLake(*catalog, catalog->Current()));
  if (enclosing.has_value()) {
    StrAppend(&event->detail, "; they stay, because another lake has files in ", *enclosing);
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const auto foreign,
                         FindForeignFile(*catalog, catalog->Current(), orphans));
  if (foreign.has_value()) {
    StrAppend(&event->detail, "; they stay, because ", ExplainForeignFile(*foreign));
    return absl::OkStatus();
  }
  std::erase_if(suspects, [&](const auto& entry) { return now - entry.second < kOrphanAge; });
  if (suspects.size() * kMostOrphanedShare > stored.size()) {
    VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership,
                           ReadOwnership(*catalog, catalog->Current()));
    if (!ownership.Explanation().empty()) return absl::OkStatus();  // they are the owner's files
    return absl::FailedPreconditionError(
        StrCat(event->detail, "; none is deleted, because another lake may share the data path"));
  }
  return DeleteOrphans(catalog, folder.get(), suspects, is_cancelled, event);
}

}  // namespace varve
