#include "lake/files/owner_record.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <nlohmann/json.hpp>
#include <regex>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/commit_log.h"
#include "catalog/commit_view.h"
#include "catalog/ref_set.h"
#include "catalog/upkeep/file_paths.h"
#include "objects/data_bucket.h"
#include "objects/object_store.h"
#include "store/store_format.h"

namespace varve {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(OwnerRecord, id, lake, home, time, adopted)

namespace {

constexpr uint64_t kLongestOwnerRecord = 64 << 10;
constexpr const char* kCopiesSuffix = ".copies";
constexpr const char* kClonesSuffix = ".clones";
// Any one copy keeps other lakes off, and a backup that lacks a clone's tag lacks the newest too.
constexpr size_t kMostNotedRecords = 50;
constexpr int kMostPredecessors = 5;

using OwnerRecords = std::vector<OwnerRecord>;

// The UUID of the first schema, which every kind of copy keeps; empty if that has expired. Clones
// of one lake share it, so each adds its catalog's.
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
  if (identity.empty()) return identity;
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  VARVE_ASSIGN_OR_RETURN(const auto catalog, view.state()->GetDefault(kUuidKey));
  return directories.is_clone() ? StrCat(identity, "/", catalog.value_or("")) : identity;
}

absl::StatusOr<OwnerRecords> ReadRecordFile(DataFolder* folder, const std::string& path) {
  const absl::StatusOr<std::string> text = folder->ReadRange(path, 0, kLongestOwnerRecord);
  if (absl::IsNotFound(text.status())) return OwnerRecords();
  VARVE_RETURN_IF_ERROR(text.status());
  try {
    return nlohmann::json::parse(*text).get<OwnerRecords>();
  } catch (const nlohmann::json::exception&) {
    return absl::DataLossError(
        StrCat("the owner record '", path, "' is malformed; 'varve adopt' writes a new one"));
  }
}

// How surely the record is that of the catalog's lake; 0: it is not. An identity may have expired,
// and an imported clone has lost the second part of its own.
int RankOfMatch(const OwnerRecord& record, const std::string& lake, const proto::Lineage& lineage) {
  const std::string known = lineage.inherited_until() == 0 ? lake : lake.substr(0, lake.find('/'));
  if (!record.lake.starts_with(known) && !known.starts_with(record.lake)) return 0;
  return record.id == lineage.id() ? 3 : record.lake == lake ? 2 : 1;
}

// At most one is the lake's own.
FoundRecords SortOutRecords(OwnerRecords owners, const std::string& lake,
                            const proto::Lineage& lineage) {
  const auto rank = [&](const OwnerRecord& record) { return RankOfMatch(record, lake, lineage); };
  FoundRecords found{.others = std::move(owners)};
  const auto best = std::ranges::max_element(found.others, {}, rank);
  if (best != found.others.end() && rank(*best) > 0) {
    found.own = *best;
    found.others.erase(best);
  }
  return found;
}

// Keeps the newest `kept` records of the catalogs that were where this one is now.
void RemoveRecordsAt(const Catalog& main, int kept, OwnerRecords* records) {
  const auto is_here = [&](const OwnerRecord& record) { return IsAtHomeOf(record, main); };
  for (auto count = std::ranges::count_if(*records, is_here); count > kept; --count)
    records->erase(std::ranges::find_if(*records, is_here));
}

std::string TextOfRecords(const OwnerRecords& records) {
  return nlohmann::json(records).dump(2, ' ', false, nlohmann::json::error_handler_t::replace) +
         "\n";
}

OwnerRecord NewRecord(const Catalog& main, const proto::Lineage& lineage, const std::string& lake) {
  return {.id = lineage.id(),
          .lake = lake,
          .home = LocationOfCatalog(main),
          .time = absl::ToUnixMicros(absl::Now())};
}

OwnerRecords RecordsOfClones(const Catalog& main, const OwnerRecord& owner) {
  OwnerRecords clones;
  const std::shared_ptr<const RefSet> refs = main.LatestState()->refs;
  for (const auto& [name, ref] : *refs) {
    if (!ref->is_tag || !name.starts_with(kCloneTagPrefix)) continue;
    clones.push_back({name, owner.lake, owner.home, absl::ToUnixMicros(ref->created)});
  }
  return clones;
}

// Keeps the last records if there are too many, and writes only a change.
absl::Status EditRecords(DataFolder* folder, const std::string& path,
                         absl::FunctionRef<void(OwnerRecords*)> edit) {
  const absl::StatusOr<OwnerRecords> before = ReadRecordFile(folder, path);
  if (!absl::IsDataLoss(before.status())) VARVE_RETURN_IF_ERROR(before.status());
  OwnerRecords records = before.value_or(OwnerRecords());
  edit(&records);
  if (records.size() > kMostNotedRecords) {
    records.erase(records.begin(), records.end() - kMostNotedRecords);
  }
  if (before.ok() && TextOfRecords(*before) == TextOfRecords(records)) return absl::OkStatus();
  return records.empty() ? folder->Remove(path) : folder->Put(path, TextOfRecords(records));
}

}  // namespace

absl::StatusOr<std::string> DataPathOfView(const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  return directories.data_path();
}

std::string LocationOfCatalog(const Catalog& main) {
  std::error_code error;
  const std::string url = main.commit_log().url();
  return url.empty() ? std::filesystem::absolute(main.path(), error).string() : url;
}

bool IsAtHomeOf(const OwnerRecord& record, const Catalog& catalog) {
  // The log of a metadata schema has its catalog's UUID in its name.
  static const std::regex of_schema("(/schemas/[^/]+)-[-0-9a-f]{36}$");
  const std::string home = LocationOfCatalog(MainOf(catalog));
  return std::regex_replace(record.home, of_schema, "$1") ==
         std::regex_replace(home, of_schema, "$1");
}

absl::StatusOr<OwnerRecordFile> OwnerRecordFile::In(std::string_view folder, const ReadView& view,
                                                    const proto::Lineage& lineage) {
  OwnerRecordFile file;
  VARVE_ASSIGN_OR_RETURN(file.folder_, DataFolder::Open(folder, OpenDataBucket));
  VARVE_ASSIGN_OR_RETURN(file.lake_, IdentityOfLake(view));
  file.lineage_ = lineage;
  file.path_ = StrCat(folder, folder.ends_with('/') ? "" : "/", kOwnerRecordName);
  return file;
}

absl::StatusOr<FoundRecords> OwnerRecordFile::Read() const {
  VARVE_ASSIGN_OR_RETURN(const OwnerRecords owners, ReadRecordFile(folder_.get(), path_));
  FoundRecords found = SortOutRecords(owners, lake_, lineage_);
  VARVE_ASSIGN_OR_RETURN(const OwnerRecords copies,
                         ReadRecordFile(folder_.get(), path_ + kCopiesSuffix));
  const std::string& lake = found.own.has_value() ? found.own->lake : lake_;
  for (const OwnerRecord& copy : copies) {
    if (copy.id != lineage_.id()) (copy.lake == lake ? found.copies : found.others).push_back(copy);
  }
  return found;
}

absl::Status OwnerRecordFile::Write(const Catalog& main, bool adopts) const {
  absl::StatusOr<OwnerRecords> owners = ReadRecordFile(folder_.get(), path_);
  if (adopts && absl::IsDataLoss(owners.status())) owners = OwnerRecords();
  VARVE_RETURN_IF_ERROR(owners.status());
  FoundRecords found = SortOutRecords(*owners, lake_, lineage_);
  if (!adopts && found.own.has_value()) return absl::AlreadyExistsError("the lake has an owner");
  OwnerRecord own =
      NewRecord(main, lineage_, lake_.empty() && found.own.has_value() ? found.own->lake : lake_);
  // The adoption of a copy says nothing of the lakes that were in its place before.
  const int kept = adopts && !lineage_.awaits_adoption() ? 0 : kMostPredecessors;
  own.adopted = adopts || lineage_.inherited_until() != 0;
  const auto note_adoption = [&](OwnerRecords* copies) {
    // A person has deleted the record, to say that the other lakes are gone.
    if (owners->empty() && !lineage_.recorded_data_path().empty()) {
      std::erase_if(*copies, [&](const OwnerRecord& copy) { return copy.lake != own.lake; });
    }
    if (found.own.has_value() && std::ranges::count(*copies, found.own->id, &OwnerRecord::id) == 0)
      copies->push_back(*found.own);
    std::erase_if(*copies, [&](const OwnerRecord& copy) { return copy.id == own.id; });
    RemoveRecordsAt(main, kept, copies);
  };
  if (adopts)
    VARVE_RETURN_IF_ERROR(EditRecords(folder_.get(), path_ + kCopiesSuffix, note_adoption));
  RemoveRecordsAt(main, kept, &found.others);
  found.others.push_back(std::move(own));
  const std::string text = TextOfRecords(found.others);
  return adopts || !owners->empty() ? folder_->Put(path_, text)
                                    : folder_->Create(path_, text, /*model=*/"");
}

absl::Status OwnerRecordFile::NoteCopy(const Catalog& main) const {
  VARVE_ASSIGN_OR_RETURN(const OwnerRecords owners, ReadRecordFile(folder_.get(), path_));
  const std::optional<OwnerRecord> owner = SortOutRecords(owners, lake_, lineage_).own;
  return EditRecords(folder_.get(), path_ + kCopiesSuffix, [&](OwnerRecords* copies) {
    if (std::ranges::count(*copies, lineage_.id(), &OwnerRecord::id) > 0) return;
    RemoveRecordsAt(main, kMostPredecessors, copies);
    copies->push_back(NewRecord(main, lineage_, owner.has_value() ? owner->lake : lake_));
  });
}

absl::Status OwnerRecordFile::NoteClones(const Catalog& main, const OwnerRecord& owner) const {
  return EditRecords(folder_.get(), path_ + kClonesSuffix, [&](OwnerRecords* clones) {
    std::erase_if(*clones, [&](const OwnerRecord& clone) { return clone.lake == owner.lake; });
    std::ranges::move(RecordsOfClones(main, owner), std::back_inserter(*clones));
    std::ranges::sort(*clones, {}, &OwnerRecord::time);
  });
}

absl::Status OwnerRecordFile::CheckKnowsClones(const Catalog& main,
                                               const std::optional<OwnerRecord>& owner) const {
  const std::string path = path_ + kClonesSuffix;
  const absl::StatusOr<OwnerRecords> listed = ReadRecordFile(folder_.get(), path);
  if (absl::IsDataLoss(listed.status())) {
    return absl::DataLossError(
        StrCat("the list of clones '", path,
               "' is malformed; delete it if no clone is newer than this catalog"));
  }
  VARVE_RETURN_IF_ERROR(listed.status());
  const OwnerRecords known = RecordsOfClones(main, OwnerRecord());
  for (const OwnerRecord& clone : *listed) {
    const bool is_of_lake =
        owner.has_value() ? clone.lake == owner->lake : RankOfMatch(clone, lake_, lineage_) > 0;
    const auto tag = std::ranges::find(known, clone.id, &OwnerRecord::id);
    if (!is_of_lake || (tag != known.end() && tag->time == clone.time)) continue;
    return absl::FailedPreconditionError(StrCat(
        "this catalog would delete the files of a clone, because it lacks the tag '", clone.id,
        "' of ", clone.home,
        ". First remove that clone, or copy its tables into new tables of the clone. Then drop the "
        "tag there or, if that catalog is gone, delete ",
        path));
  }
  return absl::OkStatus();
}

absl::StatusOr<FoundRecords> ReadOwnerRecords(std::string_view folder, const ReadView& view,
                                              const proto::Lineage& lineage) {
  VARVE_ASSIGN_OR_RETURN(const OwnerRecordFile file, OwnerRecordFile::In(folder, view, lineage));
  return file.Read();
}

}  // namespace varve
