#include "admin/file_keepers.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/time/clock.h"
#include "admin/phrases.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/ref_state.h"
#include "catalog/retained.h"
#include "catalog/snapshot_counters.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/path_aliases.h"
#include "catalog/upkeep/ref_files.h"
#include "lake/files/lake_storage.h"
#include "lake/files/other_lakes.h"
#include "lake/files/ownership.h"
#include "maintenance/policy.h"

namespace varve::admin {
namespace {

// The keepers of every file that main or a ref knows.
class KeeperCensus {
 public:
  KeeperCensus(const Catalog* main, LakeStorage storage, ReadView view, std::string_view wanted)
      : main_(*main), storage_(std::move(storage)), view_(std::move(view)), wanted_(wanted) {}

  absl::StatusOr<std::vector<Keeper>> Run() && {
    VARVE_ASSIGN_OR_RETURN(const std::vector<QueuedFile> queue,
                           ReadQueueWithHolds(view_, /*holders=*/{}));
    VARVE_RETURN_IF_ERROR(AddRows());
    VARVE_RETURN_IF_ERROR(AddRefs());
    VARVE_RETURN_IF_ERROR(AddQueue(queue));
    VARVE_RETURN_IF_ERROR(AddHeldOrphans());
    return Sum();
  }

 private:
  struct KeptFile {
    std::optional<uint64_t> bytes;
    std::set<size_t> keepers;
  };

  bool IsWanted(std::string_view path) const {
    return wanted_.empty() || path == wanted_ ||
           (path.ends_with(wanted_) && path[path.size() - wanted_.size() - 1] == '/');
  }

  // One for all spellings of a path.
  std::string KeyOf(const std::string& path) { return aliases_.AsListed(path); }

  size_t KeeperNamed(const std::string& name, std::string_view release) {
    const auto [known, is_new] = numbers_.try_emplace(name, keepers_.size());
    if (is_new) keepers_.push_back({.name = name, .release = std::string(release)});
    return known->second;
  }
  size_t KeeperOf(const FileHolder& holder) {
    return KeeperNamed(holder.description, holder.release);
  }

  size_t KeeperOf(const Ref& ref) {
    return KeeperNamed(ref.Label(), StrCat("varve ", ref.kind(), " drop"));
  }

  std::set<size_t> KeepersOfRow(const RowReader& row, const RetainedSnapshots& existing) {
    if (IsCurrent(row.end())) return {KeeperNamed("the current tables", "")};
    const CatalogState& state = *view_.state();
    std::set<size_t> keepers;
    const auto is_shown_from = [&](SnapshotId first) {
      return std::max(row.begin(), first) < row.end() &&
             existing.FirstIn(std::max(row.begin(), first), row.end()).has_value();
    };
    if (is_shown_from(state.retain_from)) {
      keepers.insert(KeeperNamed("earlier snapshots", "expire_older_than, or varve gc apply"));
    }
    for (const auto& [name, pin] : *state.pins) {
      const bool is_held = pin.expires.has_value()
                               ? !IsExpired(pin, now_) && is_shown_from(pin.snapshot)
                               : IsVisible(row.begin(), row.end(), pin.snapshot);
      if (is_held) keepers.insert(KeeperOf(HolderOfPin(name, pin)));
    }
    for (const auto& [ref, next_file_id] : file_ids_of_refs_) {
      if (row.begin() <= ref->shared && row.Int(4) < next_file_id) keepers.insert(KeeperOf(*ref));
    }
    if (keepers.empty()) keepers.insert(KeeperNamed("expired snapshots", "varve excise apply"));
    return keepers;
  }

  absl::Status AddRows() {
    VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots existing, ReadSnapshotIds(*view_.state()));
    for (const auto& [name, ref] : *view_.state()->refs) {
      VARVE_ASSIGN_OR_RETURN(const auto fork, ReadForkState(*view_.state(), *ref));
      VARVE_ASSIGN_OR_RETURN(const auto counters, ReadCounters(fork, fork->last_snapshot));
      file_ids_of_refs_.emplace_back(ref.get(), counters.next_file_id);
    }
    for (const RelationId relation : kFileRelations) {
      VARVE_RETURN_IF_ERROR(ForEachRow(view_, relation,
                                       {"table_id", "path", "path_is_relative", "file_size_bytes",
                                        relation == kDataFile ? "data_file_id" : "delete_file_id"},
                                       {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                         const auto path = storage_.directories().Resolve(
                                             row.IntOrNull(0), row.Text(1), row.Bool(2, true));
                                         if (!path.has_value() || !IsWanted(*path)) return;
                                         KeptFile& file = files_[KeyOf(*path)];
                                         file.bytes = std::max<int64_t>(row.Int(3), 0);
                                         file.keepers.merge(KeepersOfRow(row, existing));
                                       }));
    }
    return absl::OkStatus();
  }

  // Only the files that main has no row for.
  absl::Status AddRefs() {
    VARVE_ASSIGN_OR_RETURN(const std::vector<RefFile> of_refs, FilesOfRefs(*view_.state()));
    std::map<Csn, const Ref*> refs;
    for (const auto& [name, ref] : *view_.state()->refs) refs[ref->fork] = ref.get();
    std::vector<const RefFile*> without_row;
    for (const RefFile& file : of_refs) {
      if (IsWanted(file.path) && !files_.contains(KeyOf(file.path))) {
        without_row.push_back(&file);
      }
    }
    for (const RefFile* const named : without_row) {
      const Ref& ref = *refs.at(named->fork);
      KeptFile& file = files_[KeyOf(named->path)];
      if (named->bytes > 0) file.bytes = named->bytes;
      file.keepers.insert(KeeperOf(ref));
    }
    return absl::OkStatus();
  }

  absl::Status AddQueue(const std::vector<QueuedFile>& queue) {
    if (queue.empty()) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const RetentionPolicy policy,
                           RetentionPolicy::Read(view_, {}, /*obeys_options=*/true, now_));
    VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership, ReadOwnershipIfSeen(main_, view_));
    std::vector<FileHolder> holders = FindHolders(main_, *view_.state(), now_);
    if (ownership.holder.has_value()) holders.push_back(*ownership.holder);
    VARVE_ASSIGN_OR_RETURN(holders.emplace_back(), HolderOfOtherLakes(main_, view_));
    holders.push_back({.description = "the grace period",
                       .release = StrCat("ends after ", absl::FormatDuration(policy.grace_period),
                                         "; shorten it with delete_older_than"),
                       .needs = [&](const FileInQueue& file) {
                         return file.scheduled.value_or(now_) >= now_ - policy.grace_period;
                       }});
    if (IsMaintenancePaused(main_)) {
      holders.push_back({.description = "the pause", .release = "varve maintenance resume"});
    }
    for (const QueuedFile& queued : queue) {
      if (!IsWanted(queued.path)) continue;
      KeptFile& file = files_[KeyOf(queued.path)];
      if (queued.hold == FileHold::kMoved) {
        file.keepers.insert(KeeperNamed(std::string(kMovedFileHolder), ""));
        continue;
      }
      const TableDirectories& directories = storage_.directories();
      if (!directories.IsOwn(directories.ToScheduled(queued.path))) {
        file.keepers.insert(KeeperNamed("the clone's origin", ""));
      }
      if (queued.hold != FileHold::kNone && file.keepers.empty()) {
        file.keepers.insert(KeeperNamed("a table or ref that spells its path in another way", ""));
      } else if (!IsClientFile(queued.path)) {
        file.keepers.insert(KeeperNamed("its name, for which the server does not delete it",
                                        "ducklake_cleanup_old_files"));
      }
      for (const FileHolder& holder : holders) {
        if (holder.Holds(queued)) file.keepers.insert(KeeperOf(holder));
      }
    }
    return absl::OkStatus();
  }

  absl::Status AddHeldOrphans() {
    const std::vector<FileHolder> holders = FindHolders(main_, *view_.state(), now_);
    VARVE_ASSIGN_OR_RETURN(const FileHolder* const holder,
                           HolderOfForgottenFiles(*view_.state(), holders));
    if (holder == nullptr) return absl::OkStatus();
    const absl::StatusOr<std::unique_ptr<DataFolder>> folder = storage_.OpenFolder();
    if (!folder.ok()) return absl::OkStatus();  // no client can delete them then
    VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> stored, (*folder)->List());
    for (const std::string& path : stored) {
      if (MayClientDelete(path) && IsWanted(path) && !files_.contains(path)) {
        files_[path].keepers.insert(KeeperOf(*holder));
      }
    }
    return absl::OkStatus();
  }

  std::vector<Keeper> Sum() {
    std::vector<std::string> unsized;
    for (const auto& [path, file] : files_) {
      if (!file.bytes.has_value()) unsized.push_back(path);
    }
    const auto sizes = storage_.SizesOf(unsized);
    // One that a seen data path lacks has been deleted already.
    const bool are_known =
        unsized.empty() ||
        (sizes.ok() && storage_.Look().value_or(Sight::kNothing) != Sight::kNothing);
    for (auto& [path, file] : files_) {
      if (!file.bytes.has_value() && are_known) {
        file.bytes = sizes->contains(path) ? sizes->at(path) : 0;
      }
      if (file.keepers.empty()) {
        file.keepers = {KeeperNamed("nothing", "the next clean-up, or varve maintenance apply")};
      }
      for (const size_t number : file.keepers) {
        Keeper& keeper = keepers_[number];
        ++keeper.files;
        keeper.bytes = keeper.bytes.has_value() && file.bytes.has_value()
                           ? std::optional(*keeper.bytes + *file.bytes)
                           : std::nullopt;
      }
    }
    std::ranges::sort(keepers_, [](const Keeper& a, const Keeper& b) {
      return std::tie(b.bytes, a.name) < std::tie(a.bytes, b.name);
    });
    return std::move(keepers_);
  }

  const Catalog& main_;
  const LakeStorage storage_;
  const ReadView view_;
  const std::string_view wanted_;
  const absl::Time now_ = absl::Now();
  PathAliases aliases_{storage_.directories().data_path()};
  // A ref has the rows of main's files with lower ids.
  std::vector<std::pair<const Ref*, int64_t>> file_ids_of_refs_;
  std::vector<Keeper> keepers_;
  std::map<std::string, size_t> numbers_;  // of `keepers_`, by name
  absl::flat_hash_map<std::string, KeptFile> files_;
};

std::string NameOfExpiry(const GcRequest& expiry, const RetentionFlags& flags) {
  if (expiry.keep_last.has_value()) return StrCat("--keep-last=", *expiry.keep_last);
  return StrCat(expiry.older_than == flags.older_than ? "--older-than" : "expire_older_than",
                " of ", absl::FormatDuration(expiry.older_than.value_or(absl::ZeroDuration())));
}

// Of a snapshot at or above the horizon.
absl::StatusOr<Keeper> KeeperByPolicy(const Catalog& main, SnapshotId snapshot,
                                      const RetentionFlags& flags) {
  VARVE_ASSIGN_OR_RETURN(
      const RetentionPolicy policy,
      RetentionPolicy::Read(main.Current(), flags, /*obeys_options=*/true, absl::Now()));
  if (policy.expiries.empty()) {
    return Keeper{.name = "no expiry is set", .release = "expire_older_than, or varve gc apply"};
  }
  std::vector<std::string> names;
  for (const GcRequest& expiry : policy.expiries) {
    VARVE_ASSIGN_OR_RETURN(const GcPlan plan, PlanGc(main, expiry));
    if (snapshot >= plan.floor) {
      names.push_back(NameOfExpiry(expiry, flags));
    } else if (IsMaintenancePaused(main)) {
      return Keeper{.name = "the pause", .release = "varve maintenance resume"};
    } else {
      return Keeper{.name = "the next expiry has not run", .release = "varve maintenance apply"};
    }
  }
  return Keeper{.name = StrJoin(names, " and "), .release = "ends when it is older"};
}

}  // namespace

absl::StatusOr<std::vector<Keeper>> KeepersOfFiles(const Catalog& main, std::string_view path) {
  const ReadView view = main.Current();
  VARVE_ASSIGN_OR_RETURN(LakeStorage storage, LakeStorage::Open(view));
  return KeeperCensus(&main, std::move(storage), view, path).Run();
}

absl::StatusOr<std::vector<Keeper>> KeepersOfSnapshot(const Catalog& main, SnapshotId snapshot,
                                                      const RetentionFlags& flags) {
  const std::shared_ptr<const CatalogState> state = main.LatestState();
  const absl::Time now = absl::Now();
  std::vector<Keeper> keepers;
  for (const auto& [name, ref] : *state->refs) {
    if (ref->snapshot != snapshot || ref->shared != snapshot) continue;
    keepers.push_back({.name = ref->Label(), .release = StrCat("varve ", ref->kind(), " drop")});
  }
  if (const absl::Status readable = CheckReadable(*state, snapshot, now); !readable.ok()) {
    if (keepers.empty()) return readable;
    return keepers;
  }
  for (const auto& [name, pin] : *state->pins) {
    const bool holds_later = pin.expires.has_value() && snapshot > pin.snapshot;
    if (IsExpired(pin, now) || (snapshot != pin.snapshot && !holds_later)) continue;
    const FileHolder holder = HolderOfPin(name, pin);
    keepers.push_back({.name = holder.description, .release = holder.release});
  }
  if (snapshot == state->last_snapshot) {
    keepers.push_back({.name = "it is the latest snapshot"});
  } else if (snapshot >= state->retain_from) {
    VARVE_ASSIGN_OR_RETURN(keepers.emplace_back(), KeeperByPolicy(main, snapshot, flags));
  }
  return keepers;
}

absl::StatusOr<std::optional<HealthCheck>> CheckOwnership(const Catalog& main, bool uses_storage) {
  const std::shared_ptr<const CatalogState> state = main.LatestState();
  const ReadView view(state, state->last_snapshot);  // which holds no file
  if (!CheckHasLake(*view.state()).ok()) return std::nullopt;
  VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership, uses_storage
                                                            ? ReadOwnership(main, view)
                                                            : ReadOwnershipIfSeen(main, view));
  std::string found = ownership.Explanation();
  if (found.empty()) return std::nullopt;
  if (ownership.holder.has_value()) {
    VARVE_ASSIGN_OR_RETURN(const LakeStorage storage, LakeStorage::Open(view));
    VARVE_ASSIGN_OR_RETURN(const std::vector<QueuedFile> queue,
                           ReadDeletionQueue(*view.state(), storage.directories()));
    std::vector<std::string> waiting;
    for (const QueuedFile& file : queue) {
      if (ownership.holder->Holds(file)) waiting.push_back(file.path);
    }
    StrAppend(&found, "; waiting for deletion: ", Counted(waiting.size(), "file"));
    if (const auto sizes = storage.SizesOf(waiting); sizes.ok()) {
      uint64_t bytes = 0;
      for (const auto& [path, size] : *sizes) bytes += size;
      StrAppend(&found, ", ", Counted(bytes, "byte"));
    }
  } else {
    StrAppend(&found, ", so no orphan is deleted");
  }
  return HealthCheck{std::string(kOwnershipCheck), Health::kWatch, std::move(found),
                     ownership.Remedy()};
}

}  // namespace varve::admin
