#include "lake/files/ownership.h"

#include <algorithm>
#include <atomic>
#include <cassert>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/mutex.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "catalog/actor.h"
#include "catalog/audit.h"
#include "catalog/commit.h"
#include "catalog/commit_listener.h"
#include "catalog/commit_log.h"
#include "catalog/commit_queue.h"
#include "catalog/lasting_listener.h"
#include "catalog/lineage.h"
#include "catalog/upkeep/named_files.h"
#include "catalog/upkeep/path_aliases.h"
#include "lake/files/lake_storage.h"
#include "lake/files/progress_record.h"
#include "lake/files/relocations.h"
#include "lake/files/storage_access.h"
#include "objects/missing_bucket.h"
#include "objects/object_store.h"
#include "store/store_format.h"

namespace varve {
namespace {

// Unlike Catalog::Current, it holds no file.
ReadView LatestView(const Catalog& catalog) {
  const std::shared_ptr<const CatalogState> state = catalog.LatestState();
  return {state, state->last_snapshot};
}

FileOwnership FencedBy(FileOwnership::Kind kind, std::string owner) {
  return {.kind = kind,
          .owner = std::move(owner),
          .holder = FileHolder{.description = "the catalog that owns the data path",
                               .release = "varve adopt"}};
}

FileOwnership OutOfReach(const absl::Status& cause) {
  return {.kind = FileOwnership::Kind::kUnreached,
          .owner = std::string(MessageOf(cause)),
          .holder = FileHolder{.description = "the lack of access to the data path",
                               .release = std::string(kStorageRemedies)}};
}

bool IsOutside(std::string_view data_path, std::string_view path) {
  return !PathAliases(data_path).Resolve(path).starts_with(data_path);
}

// Whether the lake could delete a file that a relocation does not move.
absl::StatusOr<bool> HasFilesOutside(const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  if (directories.is_clone()) return false;
  PathAliases aliases(directories.data_path());
  bool found = false;
  VARVE_RETURN_IF_ERROR(ForEachKnownFile(view, [&](std::string_view path) {
    found = found || !aliases.AsListed(path).starts_with(directories.data_path());
  }));
  return found;
}

bool IsMissingFolder(const std::string& folder) {
  std::error_code ignored;
  return folder.starts_with('/') &&
         std::filesystem::status(folder, ignored).type() == std::filesystem::file_type::not_found;
}

// The home of another catalog that owns one of the former data paths, or may.
std::optional<std::string> FindOwnerLeftBehind(const ReadView& view,
                                               const proto::Lineage& lineage) {
  for (const std::string& folder : lineage.former_data_paths()) {
    const absl::StatusOr<FoundRecords> found = ReadOwnerRecords(folder, view, lineage);
    if (found.ok()) {
      if (found->own.has_value() && found->own->id != lineage.id()) return found->own->home;
    } else if (!lineage.recorded_data_path().empty() && !IsMissingFolder(folder) &&
               !IsMissingBucket(found.status())) {
      return StrCat("any catalog in ", folder, ", whose record cannot be read");
    }
  }
  return std::nullopt;
}

// One that cannot be written is forgotten, because it may be lost for good. A folder that has been
// moved away is made again for a rival, which has left it too and still looks there.
absl::Status TakeFormerDataPaths(const Catalog& main, const ReadView& view, bool has_rival,
                                 proto::Lineage* lineage) {
  absl::Status failure;
  for (const std::string& folder : std::exchange(*lineage->mutable_former_data_paths(), {})) {
    if (IsMissingFolder(folder)) {
      if (!has_rival) continue;
      std::error_code ignored;  // writing the record reports it
      std::filesystem::create_directory(folder, ignored);
    }
    const absl::StatusOr<OwnerRecordFile> file = OwnerRecordFile::In(folder, view, *lineage);
    const absl::Status written = file.ok() ? file->Write(main, /*adopts=*/true) : file.status();
    if (written.ok()) {
      lineage->add_former_data_paths(folder);
    } else {
      failure.Update(written);
    }
  }
  return failure;
}

// Whether a later state of the catalog, which the owner record names, has existed. A follower
// cannot tell, because it may merely lag.
absl::StatusOr<bool> IsRolledBack(const Catalog& catalog, const std::string& data_path,
                                  const proto::Lineage& lineage) {
  const Catalog& main = MainOf(catalog);
  VARVE_ASSIGN_OR_RETURN(const auto position, main.LatestState()->GetDefault(kLogPositionKey));
  if (position.has_value() && !main.takes_commits()) return false;
  VARVE_ASSIGN_OR_RETURN(const Csn recorded, ReadProgressRecord(data_path, lineage));
  if (recorded <= lineage.recorded_csn()) return false;
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage latest, ReadLineage(catalog));
  return recorded > latest.recorded_csn();
}

size_t CountPredecessors(const Catalog& catalog, const FoundRecords& found) {
  return std::ranges::count_if(found.others, [&](const OwnerRecord& other) {
    return IsAtHomeOf(other, catalog) || (found.own.has_value() && other.home == found.own->home);
  });
}

// An adoption declares that the copies until then need no files. Null: there is no later one.
const OwnerRecord* FindCopySinceAdoption(const FoundRecords& found) {
  const auto copy = std::ranges::find_if(found.copies, [&](const OwnerRecord& one) {
    return !found.own.has_value() || !found.own->adopted || one.time > found.own->time;
  });
  return copy == found.copies.end() ? nullptr : &*copy;
}

absl::StatusOr<FileOwnership> DecideOwnership(const Catalog& catalog, const ReadView& view,
                                              const proto::Lineage& lineage,
                                              const FoundRecords& found) {
  using enum FileOwnership::Kind;
  if (!lineage.fenced_by().empty()) return FencedBy(kFenced, lineage.fenced_by());
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
  const std::optional<OwnerRecord>& record = found.own;
  if (!record.has_value() && !data_path.empty() && data_path == lineage.recorded_data_path()) {
    return FencedBy(kUnknown, "");
  }
  const bool is_of_other = record.has_value() && record->id != lineage.id();
  // A record that is older than the copy is that of its original.
  if (is_of_other &&
      (!lineage.awaits_adoption() || (record->adopted && record->time > lineage.created()))) {
    return FencedBy(kFenced, record->home);
  }
  if (record.has_value() && !is_of_other) {
    VARVE_ASSIGN_OR_RETURN(const bool is_rolled_back, IsRolledBack(catalog, data_path, lineage));
    if (is_rolled_back) return FencedBy(kFenced, "a later state of this catalog");
  }
  FileOwnership ownership{.kind = record.has_value() ? kOwner : kUnclaimed};
  if (lineage.awaits_adoption()) {
    ownership = FencedBy(kCopy, is_of_other ? record->home : "");
  } else if (std::optional<std::string> other = FindOwnerLeftBehind(view, lineage)) {
    ownership = {.kind = kRelocated,
                 .owner = *std::move(other),
                 .holder = FileHolder{.description = "the catalog that owns the former data path",
                                      .release = "varve adopt",
                                      .needs = [data_path](const FileInQueue& file) {
                                        return IsOutside(data_path, file.path);
                                      }}};
  } else if (!found.others.empty()) {
    std::set<std::string> homes;
    for (const OwnerRecord& lake : found.others) homes.insert(lake.home);
    const bool is_successor = CountPredecessors(catalog, found) == found.others.size();
    ownership = {.kind = is_successor ? kSuccessor : kShared, .owner = StrJoin(homes, " and ")};
  } else if (const OwnerRecord* const copy = FindCopySinceAdoption(found)) {
    ownership = {.kind = kCopied, .owner = copy->home};
  }
  return ownership;
}

// Stores that the data path has a record, unless an import has replaced the lineage since `read`.
absl::Status StoreThatRecordExists(Catalog* main, const proto::Lineage& read,
                                   const std::string& data_path) {
  VARVE_ASSIGN_OR_RETURN(const bool is_marked, UsesStorage(*main));
  if (is_marked && read.recorded_data_path() == data_path) return absl::OkStatus();
  const auto store = [&](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(proto::Lineage latest, ReadLineage(*main));
    if (latest.id() != read.id()) return absl::OkStatus();
    latest.set_recorded_data_path(data_path);
    PutLineage(latest, &commit);
    MarkUsesStorage(&commit);
    return absl::OkStatus();
  };
  return main->Commit({.prepare = store, .leads_group = true});
}

absl::StatusOr<FoundRecords> ReadRecordsOfDataPath(const ReadView& view,
                                                   const proto::Lineage& lineage) {
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
  return ReadOwnerRecords(data_path, view, lineage);
}

struct FirstClaim : CommitListener {
  Mutex mutex;
  std::optional<Csn> csn ABSL_GUARDED_BY(mutex);  // of the state that had the data path
  bool has_record ABSL_GUARDED_BY(mutex) = false;
};

struct ProgressSeen : LastingListener {
  std::atomic<Csn> csn = 0;
};

// Returns the records that are there afterwards.
absl::StatusOr<FoundRecords> WriteRecordIfUnclaimed(const Catalog& main, const ReadView& view,
                                                    const proto::Lineage& lineage) {
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
  VARVE_ASSIGN_OR_RETURN(const OwnerRecordFile file, OwnerRecordFile::In(data_path, view, lineage));
  VARVE_ASSIGN_OR_RETURN(FoundRecords found, file.Read());
  if (lineage.awaits_adoption()) {
    if (found.own.has_value() || !found.others.empty() || OpenLakeFolder(view).ok())
      file.NoteCopy(main).IgnoreError();  // a rehearsal may only read there
    return found;
  }
  if (found.own.has_value()) return found;
  VARVE_ASSIGN_OR_RETURN(const FileOwnership unrecorded,
                         DecideOwnership(main, view, lineage, found));
  const absl::Status is_seen =
      unrecorded.holder.has_value() ? absl::OkStatus() : OpenLakeFolder(view).status();
  if (unrecorded.holder.has_value() || !is_seen.ok()) {
    // It cannot claim the data path, but the lakes there must still spare what it writes.
    if (!found.others.empty()) file.NoteCopy(main).IgnoreError();
    VARVE_RETURN_IF_ERROR(is_seen);
    return found;
  }
  const absl::Status written = file.Write(main, /*adopts=*/false);
  if (!absl::IsAlreadyExists(written)) VARVE_RETURN_IF_ERROR(written);
  return file.Read();
}

}  // namespace

std::string FileOwnership::Explanation() const {
  switch (kind) {
    case Kind::kOwner:
    case Kind::kUnclaimed: break;
    case Kind::kUnreached:
      return StrCat("the lake is degraded: the server cannot use its data path (", owner, ")");
    case Kind::kShared: return StrCat("the data path is shared with another lake, ", owner);
    case Kind::kSuccessor:
      return "an earlier lake in this catalog's place, since dropped or renamed, has used the data "
             "path";
    case Kind::kCopied: return StrCat("the copy ", owner, " may have written to the data path");
    case Kind::kUnknown:
      return "the owner record in the data path is gone, malformed or out of reach";
    case Kind::kCopy:
      return StrCat("this catalog is an import or a copy, and has not adopted the lake's files",
                    owner.empty() ? "" : " from ", owner);
    case Kind::kRelocated: return StrCat("the files outside the data path are shared with ", owner);
    case Kind::kFenced: return StrCat("the lake's files are owned by ", owner);
  }
  return "";
}

std::string FileOwnership::Remedy() const {
  assert(!Explanation().empty());
  if (kind == Kind::kUnreached) return std::string(kStorageRemedies);
  if (kind == Kind::kShared) {
    return StrCat("once each lake named here is gone, delete ", kOwnerRecordName,
                  " and run varve adopt");
  }
  return StrCat(kind == Kind::kUnknown ? "an outage needs no action; otherwise, " : "",
                "once no other catalog needs these files: varve adopt");
}

absl::StatusOr<FileOwnership> ReadOwnershipIfSeen(const Catalog& catalog, const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(catalog));
  const absl::StatusOr<FoundRecords> found = ReadRecordsOfDataPath(view, lineage);
  if (absl::IsDataLoss(found.status())) return FencedBy(FileOwnership::Kind::kUnknown, "");
  return DecideOwnership(catalog, view, lineage, found.value_or(FoundRecords()));
}

absl::StatusOr<FileOwnership> ReadOwnership(const Catalog& catalog, const ReadView& view) {
  const Catalog& main = MainOf(catalog);
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(main));
  const absl::StatusOr<FoundRecords> found =
      main.takes_commits() ? WriteRecordIfUnclaimed(main, LatestView(main), lineage)
                           : ReadRecordsOfDataPath(view, lineage);
  if (absl::IsDataLoss(found.status())) return FencedBy(FileOwnership::Kind::kUnknown, "");
  VARVE_ASSIGN_OR_RETURN(FileOwnership ownership,
                         DecideOwnership(catalog, view, lineage, found.value_or(FoundRecords())));
  if (!ownership.MayDeleteAny()) return ownership;
  absl::Status reached = found.ok() ? OpenLakeFolder(view).status() : found.status();
  if (reached.ok() && !found->own.has_value()) {
    reached = absl::FailedPreconditionError("no owner record has been written there");
  }
  return reached.ok() ? ownership : OutOfReach(reached);
}

bool ClaimDataPathOnce(const Catalog& catalog) {
  const Catalog& main = MainOf(catalog);
  FirstClaim& claim = main.listener<FirstClaim>();
  const MutexLock lock(&claim.mutex);
  if (claim.csn.has_value() && !main.listener<Relocations>().HasMovedSince(*claim.csn)) {
    return claim.has_record;
  }
  const ReadView view = LatestView(main);
  claim.csn = view.csn();
  const absl::StatusOr<proto::Lineage> lineage = ReadLineage(main);
  claim.has_record =
      lineage.ok() &&
      WriteRecordIfUnclaimed(main, view, *lineage).value_or(FoundRecords()).own.has_value();
  return claim.has_record;
}

absl::StatusOr<FileOwnership> ClaimDataPath(Catalog* main) {
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, SaveLineage(main));
  const ReadView view = LatestView(*main);
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
  VARVE_ASSIGN_OR_RETURN(const FoundRecords found, WriteRecordIfUnclaimed(*main, view, lineage));
  if (found.own.has_value()) VARVE_RETURN_IF_ERROR(StoreThatRecordExists(main, lineage, data_path));
  VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership,
                         DecideOwnership(*main, view, lineage, found));
  // Any other catalog may lack the tags of clones that the owner has made.
  if (found.own.has_value() && ownership.MayDeleteAny()) {
    VARVE_ASSIGN_OR_RETURN(const auto file, OwnerRecordFile::In(data_path, view, lineage));
    VARVE_RETURN_IF_ERROR(file.NoteClones(*main, *found.own));
  }
  return ownership;
}

absl::Status RecordProgress(Catalog* main) {
  assert(main->main() == nullptr);
  if (!CheckHasLake(*main->LatestState()).ok()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(proto::Lineage lineage, ReadLineage(*main));
  const ReadView view = LatestView(*main);
  std::atomic<Csn>& seen = main->listener<ProgressSeen>().csn;
  if (lineage.awaits_adoption() || view.csn() == seen) return absl::OkStatus();
  // A state from before a relocation looks in its own data path.
  VARVE_ASSIGN_OR_RETURN(std::vector<std::string> folders, ReadFormerDataPaths(*view.state()));
  VARVE_ASSIGN_OR_RETURN(folders.emplace_back(), DataPathOfView(view));
  std::erase_if(folders, [&](const std::string& folder) {
    const FoundRecords found = ReadOwnerRecords(folder, view, lineage).value_or(FoundRecords());
    return !found.own.has_value() || found.own->id != lineage.id();
  });
  if (folders.empty()) return absl::OkStatus();
  for (const std::string& folder : folders) {
    VARVE_ASSIGN_OR_RETURN(const bool is_rolled_back, IsRolledBack(*main, folder, lineage));
    if (is_rolled_back) return absl::OkStatus();
  }
  const auto advance = [&](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(lineage, ReadLineage(*main));
    lineage.set_recorded_csn(commit.csn());
    PutLineage(lineage, &commit);
    return absl::OkStatus();
  };
  if (view.csn() != lineage.recorded_csn()) {
    VARVE_RETURN_IF_ERROR(main->Commit({.prepare = advance, .leads_group = true}));
  }
  VARVE_RETURN_IF_ERROR(main->commit_log().Confirm(&main->store()));
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
  for (const std::string& folder : folders) {
    const absl::Status written = WriteProgressRecord(folder, lineage);
    if (folder == data_path) VARVE_RETURN_IF_ERROR(written);  // a former one may be read-only
  }
  seen = lineage.recorded_csn();
  return absl::OkStatus();
}

absl::Status CarryOwnership(const Catalog& main, const std::string& to, RowTransaction* rows) {
  const ReadView& view = rows->base();
  VARVE_ASSIGN_OR_RETURN(const std::string from, DataPathOfView(view));
  VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership, ReadOwnershipIfSeen(main, view));
  VARVE_ASSIGN_OR_RETURN(const bool shares_files, HasFilesOutside(view));
  rows->AddCommitStep([&main, from, to, ownership, shares_files](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(proto::Lineage lineage, ReadLineage(main));
    if (ownership.kind == FileOwnership::Kind::kFenced) lineage.set_fenced_by(ownership.owner);
    for (const std::string& folder : std::exchange(*lineage.mutable_former_data_paths(), {})) {
      if (folder != to) lineage.add_former_data_paths(folder);
    }
    if (shares_files) lineage.add_former_data_paths(from);
    lineage.set_relocated_from(lineage.relocated() == 0 ? from : "");
    lineage.set_relocated(absl::ToUnixMicros(absl::Now()));
    PutLineage(lineage, &commit);
    return absl::OkStatus();
  });
  return absl::OkStatus();
}

absl::StatusOr<Adoption> Adopt(Catalog* main) {
  VARVE_ASSIGN_OR_RETURN(proto::Lineage lineage, SaveLineage(main));
  const ReadView view = LatestView(*main);
  const absl::StatusOr<FoundRecords> read = ReadRecordsOfDataPath(view, lineage);
  const FoundRecords found = read.value_or(FoundRecords());
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
  if (found.own.has_value()) {
    VARVE_ASSIGN_OR_RETURN(const bool is_rolled_back, IsRolledBack(*main, data_path, lineage));
    if (is_rolled_back) lineage.set_id(RandomUuid());  // which fences the later state
  }
  const bool has_other_owner = found.own.has_value() && found.own->id != lineage.id();
  const std::optional<std::string> left_behind = FindOwnerLeftBehind(view, lineage);
  Adoption adoption{.was_owner = found.own.has_value() && !has_other_owner &&
                                 !lineage.awaits_adoption() && lineage.fenced_by().empty() &&
                                 !left_behind.has_value() && CountPredecessors(*main, found) == 0 &&
                                 FindCopySinceAdoption(found) == nullptr &&
                                 lineage.relocated() == 0};
  if (adoption.was_owner) return adoption;
  adoption.former = left_behind.value_or(has_other_owner ? found.own->home : "");
  if (adoption.former == LocationOfCatalog(*main)) adoption.former.clear();
  VARVE_RETURN_IF_ERROR(main->CheckWritable());
  adoption.unreachable = OpenLakeFolder(view).status();
  if (absl::IsUnavailable(adoption.unreachable)) return adoption.unreachable;
  if (adoption.unreachable.ok()) {
    VARVE_ASSIGN_OR_RETURN(const OwnerRecordFile file,
                           OwnerRecordFile::In(data_path, view, lineage));
    VARVE_RETURN_IF_ERROR(file.CheckKnowsClones(*main, found.own));
    VARVE_RETURN_IF_ERROR(file.Write(*main, /*adopts=*/true));
    lineage.set_recorded_data_path(data_path);
  } else if (has_other_owner) {
    return absl::FailedPreconditionError(StrCat("cannot replace the record of ", found.own->home,
                                                ": ", MessageOf(adoption.unreachable)));
  } else {
    lineage.clear_recorded_data_path();
  }
  const bool has_rival = has_other_owner || left_behind.has_value() || lineage.awaits_adoption() ||
                         !lineage.fenced_by().empty();
  adoption.former_unreachable = TakeFormerDataPaths(*main, view, has_rival, &lineage);
  if (!adoption.former_unreachable.ok()) adoption.former.clear();
  if (has_other_owner || (has_rival && !lineage.former_data_paths().empty()) ||
      (adoption.unreachable.ok() && !read.ok())) {
    absl::SleepFor(kOwnerRecordLease + absl::Milliseconds(500));
  }
  lineage.set_awaits_adoption(false);
  lineage.clear_fenced_by();
  lineage.clear_relocated();
  lineage.clear_relocated_from();
  VARVE_RETURN_IF_ERROR(main->Commit({.prepare = [&](Commit& commit) {
    PutLineage(lineage, &commit);
    return AppendAudit(
        &commit,
        {.time = absl::Now(), .actor = ThisActor(), .action = "adopt", .object = adoption.former});
  }}));
  return adoption;
}

}  // namespace varve
