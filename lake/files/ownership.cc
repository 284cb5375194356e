#include "lake/files/ownership.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/actor.h"
#include "catalog/audit.h"
#include "catalog/commit.h"
#include "catalog/commit_log.h"
#include "catalog/commit_queue.h"
#include "catalog/commit_view.h"
#include "catalog/lineage.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/named_files.h"
#include "lake/files/lake_storage.h"
#include "objects/object_store.h"
#include "tiers/path_time.h"

namespace varve {
namespace {

constexpr uint64_t kLongestOwnerRecord = 64 << 10;

struct OwnerRecord {
  std::string id;
  std::string lake;
  std::string home;
  int64_t time = 0;
  bool adopted = false;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(OwnerRecord, id, lake, home, time, adopted)

// Unlike Catalog::Current, it holds no file.
ReadView LatestView(const Catalog& catalog) {
  const std::shared_ptr<const CatalogState> state = catalog.LatestState();
  return {state, state->last_snapshot};
}

std::string LocationOfCatalog(const Catalog& main) {
  std::error_code error;
  const std::string url = main.commit_log().url();
  return url.empty() ? std::filesystem::absolute(main.path(), error).string() : url;
}

// The UUID of the first schema, which every kind of copy keeps; empty if that has expired.
absl::StatusOr<std::string> IdentityOfLake(const ReadView& view) {
  std::string identity;
  VARVE_RETURN_IF_ERROR(CommitView(view.state())
                            .ForEachRow(CommitView::Side::kBefore, kSchema, {0}, VersionSet::kBoth,
                                        [&](const VisitedRow& row) {
                                          const Datum& uuid = row.Value("schema_uuid");
                                          if (!uuid.is_null())
                                            identity = ToText(TypeKind::kUuid, uuid);
                                          return absl::OkStatus();
                                        }));
  return identity;
}

// What a catalog finds in the file of owner records.
struct FoundRecords {
  std::optional<OwnerRecord> own;   // of its lake
  std::vector<OwnerRecord> others;  // of other lakes with the same data path
};

class OwnerRecordFile {
 public:
  static absl::StatusOr<OwnerRecordFile> Of(const ReadView& view) {
    VARVE_ASSIGN_OR_RETURN(const TableDirectories directories,
                           TableDirectories::Load(view.state()));
    const std::string& root = directories.data_path();
    OwnerRecordFile file;
    VARVE_ASSIGN_OR_RETURN(file.folder_, DataFolder::Open(root, OpenObjectStore));
    VARVE_ASSIGN_OR_RETURN(file.lake_, IdentityOfLake(view));
    file.path_ = StrCat(root, root.ends_with('/') ? "" : "/", kOwnerRecordName);
    return file;
  }

  // DataLoss: it is not one that this release understands.
  absl::StatusOr<FoundRecords> Read() const {
    const absl::StatusOr<std::string> text = folder_->ReadRange(path_, 0, kLongestOwnerRecord);
    if (absl::IsNotFound(text.status())) return FoundRecords();
    VARVE_RETURN_IF_ERROR(text.status());
    FoundRecords found;
    try {
      for (OwnerRecord& record : nlohmann::json::parse(*text).get<std::vector<OwnerRecord>>()) {
        if (lake_.empty() || record.lake.empty() || record.lake == lake_) {
          found.own = std::move(record);
        } else {
          found.others.push_back(std::move(record));
        }
      }
    } catch (const nlohmann::json::exception&) {
      return absl::DataLossError(
          StrCat("the owner record '", path_, "' is malformed; 'varve adopt' writes a new one"));
    }
    return found;
  }

  // Keeps the records of other lakes. AlreadyExists: another catalog has been the first to claim.
  absl::Status Write(const Catalog& main, const proto::Lineage& lineage, bool adopts) const {
    absl::StatusOr<FoundRecords> found = Read();
    if (adopts && absl::IsDataLoss(found.status())) found = FoundRecords();
    VARVE_RETURN_IF_ERROR(found.status());
    if (!adopts && found->own.has_value()) return absl::AlreadyExistsError("the lake has an owner");
    std::vector<OwnerRecord>& records = found->others;
    const bool replaces = adopts || !records.empty();
    // A lake that was dropped, and created again in its place.
    std::erase_if(records,
                  [&](const OwnerRecord& other) { return other.home == LocationOfCatalog(main); });
    records.push_back({.id = lineage.id(),
                       .lake = lake_,
                       .home = LocationOfCatalog(main),
                       .time = absl::ToUnixMicros(absl::Now()),
                       .adopted = adopts || lineage.inherited_until() != 0});
    const std::string text =
        nlohmann::json(records).dump(2, ' ', false, nlohmann::json::error_handler_t::replace) +
        "\n";
    return replaces ? folder_->Put(path_, text) : folder_->Create(path_, text, /*model=*/"");
  }

 private:
  OwnerRecordFile() = default;

  std::unique_ptr<DataFolder> folder_;
  std::string path_;
  std::string lake_;
};

// Both signs must agree, because a file's name may not tell its time, and a restore gives old files
// new ids.
FileHolder HolderOfInheritance(const proto::Lineage& lineage, FileOwnership::Kind kind) {
  return {.description = kind == FileOwnership::Kind::kImport
                             ? "the source of the import; DuckDB's clean-up does not know it"
                             : "the catalog that this one is a copy of",
          .release = "varve adopt",
          .needs =
              [until = std::max(lineage.inherited_until() / 1'000, lineage.newest_inherited_name()),
               first_own = lineage.first_own_file()](const FileInQueue& file) {
                return TimeOfPath(file.path).value_or(0) <= until ||
                       file.id.value_or(first_own) < first_own;
              }};
}

FileOwnership FencedBy(FileOwnership::Kind kind, std::string owner) {
  return {.kind = kind,
          .owner = std::move(owner),
          .holder = FileHolder{.description = "the catalog that owns the data path",
                               .release = "varve adopt"},
          .binds_clients = true};
}

absl::StatusOr<std::string> DataPathOfView(const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  return directories.data_path();
}

absl::StatusOr<bool> IsOnOtherMachine(const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const LakeStorage storage, LakeStorage::Open(view));
  const std::string& data_path = storage.directories().data_path();
  std::error_code error;
  // The original may have replaced all files that the copy knows.
  if (!std::filesystem::is_empty(data_path, error) && !error) return false;
  return !SplitObjectPath(data_path).has_value() &&
         storage.Look().value_or(Sight::kFiles) == Sight::kNothing;
}

absl::StatusOr<FileOwnership> DecideOwnership(const ReadView& view, const proto::Lineage& lineage,
                                              const FoundRecords& found) {
  using enum FileOwnership::Kind;
  const std::optional<OwnerRecord>& record = found.own;
  if (!record.has_value() && !lineage.recorded_data_path().empty()) {
    VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
    if (data_path == lineage.recorded_data_path()) return FencedBy(kUnknown, "");
  }
  const bool is_of_other = record.has_value() && record->id != lineage.id();
  // A record that is older than the copy is that of its original.
  if (is_of_other &&
      (!lineage.awaits_adoption() || (record->adopted && record->time > lineage.created()))) {
    return FencedBy(kFenced, record->home);
  }
  FileOwnership ownership{.kind = record.has_value() ? kOwner : kUnclaimed};
  if (lineage.awaits_adoption()) {
    ownership.kind = lineage.is_import() && !is_of_other ? kImport : kCopy;
    ownership.holder = HolderOfInheritance(lineage, ownership.kind);
    if (is_of_other) ownership.owner = record->home;
    ownership.binds_clients = is_of_other;
    if (ownership.kind == kCopy && !is_of_other) {
      VARVE_ASSIGN_OR_RETURN(const bool is_elsewhere, IsOnOtherMachine(view));
      ownership.binds_clients = !is_elsewhere;
    }
  } else if (!found.others.empty()) {
    ownership = {.kind = kShared, .owner = found.others.front().home};
  }
  return ownership;
}

// Changes the stored lineage, unless an import has replaced it since it was read.
absl::Status AmendLineage(Catalog* main, const proto::Lineage& read,
                          absl::FunctionRef<void(proto::Lineage*)> change) {
  const auto amend = [&](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(proto::Lineage latest, ReadLineage(*main));
    if (latest.id() != read.id()) return absl::OkStatus();
    change(&latest);
    PutLineage(latest, &commit);
    return absl::OkStatus();
  };
  return main->Commit({.prepare = amend, .leads_group = true});
}

absl::StatusOr<FoundRecords> ReadOwnerRecords(const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const OwnerRecordFile file, OwnerRecordFile::Of(view));
  return file.Read();
}

}  // namespace

std::string FileOwnership::Explanation() const {
  switch (kind) {
    case Kind::kOwner:
    case Kind::kUnclaimed: break;
    case Kind::kShared: return StrCat("the data path is shared with another lake, ", owner);
    case Kind::kUnknown:
      return "the owner record in the data path is gone, malformed or out of reach";
    case Kind::kImport: return "this catalog was imported, and has not adopted the lake's files";
    case Kind::kCopy:
      return StrCat("this catalog is a copy, and has not adopted the lake's files",
                    owner.empty() ? "" : " from ", owner);
    case Kind::kFenced: return StrCat("the lake's files are owned by ", owner);
  }
  return "";
}

absl::StatusOr<FileOwnership> ReadOwnership(const Catalog& catalog, const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(catalog));
  VARVE_ASSIGN_OR_RETURN(const FoundRecords found, ReadOwnerRecords(view));
  return DecideOwnership(view, lineage, found);
}

absl::StatusOr<FileOwnership> ReadOwnershipIfSeen(const Catalog& catalog, const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(catalog));
  const absl::StatusOr<FoundRecords> found = ReadOwnerRecords(view);
  if (absl::IsDataLoss(found.status())) return FencedBy(FileOwnership::Kind::kUnknown, "");
  return DecideOwnership(view, lineage, found.value_or(FoundRecords()));
}

absl::StatusOr<proto::Lineage> SaveInheritance(Catalog* main) {
  VARVE_ASSIGN_OR_RETURN(proto::Lineage lineage, SaveLineage(main));
  if (!lineage.awaits_adoption() || lineage.newest_inherited_name() != kAnyNameTime) return lineage;
  int64_t newest = 0;
  const auto note = [&](std::string_view path) {
    newest = std::max(newest, TimeOfPath(path).value_or(0));
  };
  const ReadView view = LatestView(*main);
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  VARVE_RETURN_IF_ERROR(ForEachNamedFile(
      view, directories, [&](std::string_view path, NamedBy /*by*/) { note(path); }));
  VARVE_ASSIGN_OR_RETURN(const auto queue, ReadDeletionQueue(*view.state(), directories));
  for (const QueuedFile& file : queue) note(file.path);
  const auto set_newest = [&](proto::Lineage* one) { one->set_newest_inherited_name(newest); };
  VARVE_RETURN_IF_ERROR(AmendLineage(main, lineage, set_newest));
  set_newest(&lineage);
  return lineage;
}

absl::Status InheritAddedFile(const Catalog& main, std::string_view path, Commit* commit) {
  VARVE_ASSIGN_OR_RETURN(proto::Lineage lineage, ReadLineage(main));
  const int64_t named = TimeOfPath(path).value_or(0);
  if (lineage.awaits_adoption() && named > lineage.newest_inherited_name()) {
    lineage.set_newest_inherited_name(named);
    PutLineage(lineage, commit);
  }
  return absl::OkStatus();
}

absl::StatusOr<FileOwnership> ClaimDataPath(Catalog* main) {
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, SaveInheritance(main));
  const ReadView view = LatestView(*main);
  VARVE_ASSIGN_OR_RETURN(const OwnerRecordFile file, OwnerRecordFile::Of(view));
  VARVE_ASSIGN_OR_RETURN(FoundRecords found, file.Read());
  if (!found.own.has_value()) {
    VARVE_ASSIGN_OR_RETURN(FileOwnership unrecorded, DecideOwnership(view, lineage, found));
    if (unrecorded.holder.has_value()) return unrecorded;
    VARVE_RETURN_IF_ERROR(OpenLakeFolder(view).status());
    const absl::Status written = file.Write(*main, lineage, /*adopts=*/false);
    if (!absl::IsAlreadyExists(written)) VARVE_RETURN_IF_ERROR(written);
    VARVE_ASSIGN_OR_RETURN(found, file.Read());
  }
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
  if (found.own.has_value() && lineage.recorded_data_path() != data_path) {
    VARVE_RETURN_IF_ERROR(AmendLineage(
        main, lineage, [&](proto::Lineage* latest) { latest->set_recorded_data_path(data_path); }));
  }
  return DecideOwnership(view, lineage, found);
}

absl::StatusOr<Adoption> Adopt(Catalog* main) {
  VARVE_ASSIGN_OR_RETURN(proto::Lineage lineage, SaveLineage(main));
  const ReadView view = LatestView(*main);
  const absl::StatusOr<FoundRecords> read = ReadOwnerRecords(view);
  const FoundRecords found = read.value_or(FoundRecords());
  const bool has_other_owner = found.own.has_value() && found.own->id != lineage.id();
  Adoption adoption{.was_owner =
                        found.own.has_value() && !has_other_owner && !lineage.awaits_adoption()};
  if (adoption.was_owner) return adoption;
  if (has_other_owner && found.own->home != LocationOfCatalog(*main))
    adoption.former = found.own->home;
  VARVE_RETURN_IF_ERROR(main->CheckWritable());
  adoption.unreachable = OpenLakeFolder(view).status();
  if (absl::IsUnavailable(adoption.unreachable)) return adoption.unreachable;
  if (adoption.unreachable.ok()) {
    VARVE_ASSIGN_OR_RETURN(const OwnerRecordFile file, OwnerRecordFile::Of(view));
    VARVE_RETURN_IF_ERROR(file.Write(*main, lineage, /*adopts=*/true));
    if (has_other_owner || !read.ok()) absl::SleepFor(kOwnerRecordLease + absl::Milliseconds(500));
    VARVE_ASSIGN_OR_RETURN(*lineage.mutable_recorded_data_path(), DataPathOfView(view));
  } else if (has_other_owner) {
    return absl::FailedPreconditionError(StrCat("cannot replace the record of ", found.own->home,
                                                ": ", MessageOf(adoption.unreachable)));
  } else {
    lineage.clear_recorded_data_path();
  }
  lineage.set_awaits_adoption(false);
  VARVE_RETURN_IF_ERROR(main->Commit({.prepare = [&](Commit& commit) {
    PutLineage(lineage, &commit);
    return AppendAudit(
        &commit,
        {.time = absl::Now(), .actor = ThisActor(), .action = "adopt", .object = adoption.former});
  }}));
  return adoption;
}

}  // namespace varve
