#include "lake/files/owner_record.h"

#include <algorithm>
#include <filesystem>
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
#include "catalog/upkeep/file_paths.h"
#include "objects/object_store.h"

namespace varve {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(OwnerRecord, id, lake, home, time, adopted)

namespace {

constexpr uint64_t kLongestOwnerRecord = 64 << 10;
constexpr const char* kCopiesSuffix = ".copies";
constexpr size_t kMostNotedCopies = 50;  // any one keeps other lakes off

using OwnerRecords = std::vector<OwnerRecord>;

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

bool IsOfLake(const OwnerRecord& record, const std::string& lake) {
  return lake.empty() || record.lake.empty() || record.lake == lake;
}

FoundRecords SortOutRecords(const OwnerRecords& records, const std::string& lake) {
  FoundRecords found;
  for (const OwnerRecord& record : records) {
    if (IsOfLake(record, lake)) {
      found.own = record;
    } else {
      found.others.push_back(record);
    }
  }
  return found;
}

// Those of catalogs that were dropped, or replaced, where this one is now.
void RemoveRecordsAt(const std::string& home, OwnerRecords* records) {
  // The log of a metadata schema has its catalog's UUID in its name.
  static const std::regex of_schema("(/schemas/[^/]+)-[-0-9a-f]{36}$");
  const auto place = [](const std::string& one) {
    return std::regex_replace(one, of_schema, "$1");
  };
  std::erase_if(*records,
                [&](const OwnerRecord& other) { return place(other.home) == place(home); });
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

// Writes only a change.
absl::Status EditCopies(DataFolder* folder, const std::string& path,
                        absl::FunctionRef<void(OwnerRecords*)> edit) {
  const absl::StatusOr<OwnerRecords> before = ReadRecordFile(folder, path);
  if (!absl::IsDataLoss(before.status())) VARVE_RETURN_IF_ERROR(before.status());
  OwnerRecords copies = before.value_or(OwnerRecords());
  edit(&copies);
  if (copies.size() > kMostNotedCopies) copies.erase(copies.begin());
  if (before.ok() && TextOfRecords(*before) == TextOfRecords(copies)) return absl::OkStatus();
  return copies.empty() ? folder->Remove(path) : folder->Put(path, TextOfRecords(copies));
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

absl::StatusOr<OwnerRecordFile> OwnerRecordFile::In(std::string_view folder, const ReadView& view) {
  OwnerRecordFile file;
  VARVE_ASSIGN_OR_RETURN(file.folder_, DataFolder::Open(folder, OpenObjectStore));
  VARVE_ASSIGN_OR_RETURN(file.lake_, IdentityOfLake(view));
  file.path_ = StrCat(folder, folder.ends_with('/') ? "" : "/", kOwnerRecordName);
  return file;
}

absl::StatusOr<FoundRecords> OwnerRecordFile::Read() const {
  VARVE_ASSIGN_OR_RETURN(const OwnerRecords owners, ReadRecordFile(folder_.get(), path_));
  FoundRecords found = SortOutRecords(owners, lake_);
  VARVE_ASSIGN_OR_RETURN(const OwnerRecords copies,
                         ReadRecordFile(folder_.get(), path_ + kCopiesSuffix));
  for (const OwnerRecord& moved : copies) {
    if (found.own.has_value() && found.own->id == moved.id) found.own->home = moved.home;
  }
  for (OwnerRecord& copy : SortOutRecords(copies, lake_).others) {
    std::erase_if(found.others, [&](const OwnerRecord& moved) { return moved.id == copy.id; });
    found.others.push_back(std::move(copy));
  }
  return found;
}

absl::Status OwnerRecordFile::Write(const Catalog& main, const proto::Lineage& lineage,
                                    bool adopts) const {
  absl::StatusOr<OwnerRecords> owners = ReadRecordFile(folder_.get(), path_);
  if (adopts && absl::IsDataLoss(owners.status())) owners = OwnerRecords();
  VARVE_RETURN_IF_ERROR(owners.status());
  FoundRecords found = SortOutRecords(*owners, lake_);
  if (!adopts && found.own.has_value()) return absl::AlreadyExistsError("the lake has an owner");
  OwnerRecord own = NewRecord(main, lineage, lake_);
  own.adopted = adopts || lineage.inherited_until() != 0;
  VARVE_RETURN_IF_ERROR(EditCopies(folder_.get(), path_ + kCopiesSuffix, [&](OwnerRecords* copies) {
    // A person has deleted the record, to say that the other lakes are gone.
    if (adopts && owners->empty() && !lineage.recorded_data_path().empty()) {
      std::erase_if(*copies, [&](const OwnerRecord& copy) { return !IsOfLake(copy, lake_); });
    }
    if (found.own.has_value() && std::ranges::count(*copies, found.own->id, &OwnerRecord::id) == 0)
      copies->push_back(*found.own);
    std::erase_if(*copies, [&](const OwnerRecord& copy) { return copy.id == own.id; });
    for (OwnerRecord& other : found.others) {
      const auto moved = std::ranges::find(*copies, other.id, &OwnerRecord::id);
      if (moved != copies->end()) other.home = moved->home;
    }
    RemoveRecordsAt(own.home, copies);
  }));
  RemoveRecordsAt(own.home, &found.others);
  found.others.push_back(std::move(own));
  const std::string text = TextOfRecords(found.others);
  return adopts || !owners->empty() ? folder_->Put(path_, text)
                                    : folder_->Create(path_, text, /*model=*/"");
}

absl::Status OwnerRecordFile::NoteCopy(const Catalog& main, const proto::Lineage& lineage) const {
  return EditCopies(folder_.get(), path_ + kCopiesSuffix, [&](OwnerRecords* copies) {
    const auto noted = std::ranges::find(*copies, lineage.id(), &OwnerRecord::id);
    if (noted != copies->end()) {
      noted->home = LocationOfCatalog(main);
      return;
    }
    RemoveRecordsAt(LocationOfCatalog(main), copies);
    copies->push_back(NewRecord(main, lineage, lake_));
  });
}

absl::StatusOr<FoundRecords> ReadOwnerRecords(std::string_view folder, const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const OwnerRecordFile file, OwnerRecordFile::In(folder, view));
  return file.Read();
}

}  // namespace varve
