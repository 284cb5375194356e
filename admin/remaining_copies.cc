#include "admin/remaining_copies.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "absl/time/clock.h"
#include "admin/value_types.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_log.h"
#include "catalog/retained.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/named_files.h"
#include "catalog/upkeep/recovery_period.h"
#include "lake/files/lake_storage.h"
#include "lake/files/other_lakes.h"
#include "lake/files/ownership.h"

namespace varve::admin {
namespace {

class CopyCensus {
 public:
  CopyCensus(const Catalog* main, const ErasedTable* table, const CopySearch* search)
      : main_(*main), table_(*table), search_(*search) {}

  absl::StatusOr<std::vector<RemainingCopy>> Run() && {
    VARVE_RETURN_IF_ERROR(AddSnapshots());
    VARVE_RETURN_IF_ERROR(AddScheduledFiles());
    VARVE_RETURN_IF_ERROR(AddOrphans());
    // A ref keeps the rows and files of its beginning, and those that it has written.
    for (const auto& [name, ref] : *view_.state()->refs) {
      copies_.push_back({.place = ref->Label(),
                         .until = ref->expires.has_value()
                                      ? "ends at " + FormatTimestamp(*ref->expires)
                                      : StrCat("varve ", ref->kind(), " drop")});
    }
    const absl::Duration period = RecoveryPeriodOf(main_, *view_.state());
    if (period > absl::ZeroDuration() || !main_.commit_log().url().empty()) {
      copies_.push_back(
          {.place = "the shared log, and the directories of followers",
           .until =
               StrCat("the log is trimmed to a checkpoint of its own, after ",
                      FormatTimestamp(now_ + period),
                      " (--keep-log), and then each follower starts with an empty directory")});
    }
    return std::move(copies_);
  }

 private:
  void AddIfAny(std::string place, uint64_t count, std::string until) {
    if (count > 0) copies_.push_back({std::move(place), count, std::move(until)});
  }

  absl::Status AddSnapshots() {
    VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots existing, ReadSnapshotIds(*view_.state()));
    const auto count_from = [&](SnapshotId first) {
      return std::ranges::count_if(existing.snapshots(), [&](SnapshotId snapshot) {
        return snapshot >= first && search_.showing_lost_values.Contains(snapshot);
      });
    };
    SnapshotId leased_from = kNoEnd;
    for (const auto& [name, pin] : *view_.state()->pins) {
      if (IsExpired(pin, now_)) continue;
      const FileHolder holder = HolderOfPin(name, pin);
      if (pin.expires.has_value()) leased_from = std::min(leased_from, pin.snapshot);
      AddIfAny("snapshots of the " + holder.description,
               pin.expires.has_value()                              ? count_from(pin.snapshot)
               : search_.showing_lost_values.Contains(pin.snapshot) ? 1
                                                                    : 0,
               holder.release);
    }
    AddIfAny("earlier snapshots",
             count_from(search_.horizon) - count_from(std::max(search_.horizon, leased_from)),
             "they expire, or varve erase --expire");
    const std::vector<SnapshotId> read = main_.views().HeldSnapshots();
    AddIfAny("snapshots of open transactions",
             std::ranges::count_if(read,
                                   [&](SnapshotId snapshot) {
                                     return search_.showing_lost_values.Contains(snapshot);
                                   }),
             "they end");
    return absl::OkStatus();
  }

  absl::Status AddScheduledFiles() {
    const TableDirectories& directories = table_.directories;
    VARVE_ASSIGN_OR_RETURN(std::vector<QueuedFile> queue, ReadQueueWithHolds(view_, {}));
    AddIfAny("scheduled files whose table is not known",
             std::ranges::count_if(
                 queue, [&](const QueuedFile& file) { return table_.MayHaveOwned(file.path); }),
             "a clean-up deletes them");
    std::erase_if(queue, [&](const QueuedFile& file) { return !table_.Owns(file.path); });
    for (const FileInQueue& file : search_.to_be_scheduled) queue.push_back({file});
    VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership, ReadOwnershipIfSeen(main_, view_));
    // As of the next commit, which a pin of the latest state holds files against.
    std::vector<FileHolder> holders = FindHolders(main_, *view_.state(), now_);
    for (const auto& [name, pin] : *view_.state()->pins) {
      if (!IsExpired(pin, now_) && pin.csn >= view_.csn())
        holders.push_back(HolderOfPin(name, pin));
    }
    if (ownership.holder.has_value()) holders.push_back(*ownership.holder);
    VARVE_ASSIGN_OR_RETURN(holders.emplace_back(), HolderOfOtherLakes(main_, view_));
    std::vector<QueuedFile> unexplained = queue;
    const auto add = [&](std::string place, std::string until, const auto& is_kept) {
      AddIfAny(std::move(place), std::ranges::count_if(queue, is_kept), std::move(until));
      std::erase_if(unexplained, is_kept);
    };
    for (const FileHolder& holder : holders) {
      add("files held by " + holder.description, holder.release,
          [&](const QueuedFile& file) { return holder.Holds(file); });
    }
    add("files that another table or a ref names", "it lets them go", [](const QueuedFile& file) {
      return file.hold == FileHold::kRow || file.hold == FileHold::kRef ||
             file.hold == FileHold::kMoved;
    });
    add("added files, which the server does not delete", "ducklake_cleanup_old_files",
        [&](const QueuedFile& file) {
          return !IsClientFile(file.path) || !directories.ToScheduled(file.path).is_relative;
        });
    AddIfAny("scheduled files that were held or written during the erasure",
             search_.is_dry_run ? 0 : unexplained.size(), "it is run again");
    return absl::OkStatus();
  }

  // The erasure reports Iceberg's derived files by itself.
  bool IsOfTable(const std::string& path) const {
    const auto is_derived = [&](const std::string& folder) { return path.starts_with(folder); };
    return table_.Owns(path) && std::ranges::none_of(table_.derived_folders, is_derived) &&
           !FileNameOf(path).starts_with(kOwnerRecordName);
  }

  absl::Status AddOrphans() {
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DataFolder> storage, OpenLakeFolder(view_));
    std::vector<std::string> stored;
    for (const std::string& folder : table_.folders) {
      if (!table_.directories.ToScheduled(folder).is_relative) {
        copies_.push_back({.place = StrCat("the folder ", folder, ", outside the data path"),
                           .until = "its owner deletes the files"});
        continue;
      }
      VARVE_ASSIGN_OR_RETURN(const auto listed, storage->ListFolder(folder));
      std::ranges::copy_if(listed, std::back_inserter(stored),
                           [&](const std::string& path) { return IsOfTable(path); });
    }
    VARVE_ASSIGN_OR_RETURN(const auto orphans, FindOrphans(main_.Current(), stored,
                                                           [](std::string_view) { return true; }));
    AddIfAny("orphans, or files of open transactions", orphans.size(),
             "ducklake_delete_orphaned_files deletes Parquet files; delete others by hand");
    return absl::OkStatus();
  }

  const Catalog& main_;
  const ErasedTable& table_;
  const CopySearch& search_;
  const ReadView view_ = main_.Current();
  const absl::Time now_ = absl::Now();
  std::vector<RemainingCopy> copies_;
};

}  // namespace

absl::StatusOr<std::vector<RemainingCopy>> FindRemainingCopies(const Catalog& main,
                                                               const ErasedTable& table,
                                                               const CopySearch& search) {
  return CopyCensus(&main, &table, &search).Run();
}

}  // namespace varve::admin
