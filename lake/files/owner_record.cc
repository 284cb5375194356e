#include "lake/files/owner_record.h"

#include <filesystem>
#include <nlohmann/json.hpp>
#include <utility>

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

absl::StatusOr<FoundRecords> ReadRecordFile(DataFolder* folder, const std::string& path,
                                            const std::string& lake) {
  const absl::StatusOr<std::string> text = folder->ReadRange(path, 0, kLongestOwnerRecord);
  if (absl::IsNotFound(text.status())) return FoundRecords();
  VARVE_RETURN_IF_ERROR(text.status());
  FoundRecords found;
  try {
    for (OwnerRecord& record : nlohmann::json::parse(*text).get<std::vector<OwnerRecord>>()) {
      if (lake.empty() || record.lake.empty() || record.lake == lake) {
        found.own = std::move(record);
      } else {
        found.others.push_back(std::move(record));
      }
    }
  } catch (const nlohmann::json::exception&) {
    return absl::DataLossError(
        StrCat("the owner record '", path, "' is malformed; 'varve adopt' writes a new one"));
  }
  return found;
}

std::string TextOfRecords(const std::vector<OwnerRecord>& records) {
  return nlohmann::json(records).dump(2, ' ', false, nlohmann::json::error_handler_t::replace) +
         "\n";
}

OwnerRecord NewRecord(const Catalog& main, const proto::Lineage& lineage, const std::string& lake) {
  return {.id = lineage.id(),
          .lake = lake,
          .home = LocationOfCatalog(main),
          .time = absl::ToUnixMicros(absl::Now())};
}

// Those at `home`, or all.
absl::Status ForgetCopies(DataFolder* folder, const std::string& path, const std::string& lake,
                          const std::optional<std::string>& home) {
  absl::StatusOr<FoundRecords> found = ReadRecordFile(folder, path, lake);
  if (absl::IsDataLoss(found.status())) return folder->Remove(path);
  VARVE_RETURN_IF_ERROR(found.status());
  std::vector<OwnerRecord>& copies = found->others;
  if (found->own.has_value()) copies.push_back(*found->own);
  const auto is_meant = [&](const OwnerRecord& copy) {
    return copy.home == home.value_or(copy.home);
  };
  if (std::erase_if(copies, is_meant) == 0) return absl::OkStatus();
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
  VARVE_ASSIGN_OR_RETURN(FoundRecords found, ReadRecordFile(folder_.get(), path_, lake_));
  if (found.own.has_value() && found.others.empty()) {  // else they would tell nothing new
    VARVE_ASSIGN_OR_RETURN(FoundRecords copies,
                           ReadRecordFile(folder_.get(), path_ + kCopiesSuffix, lake_));
    found.others = std::move(copies.others);
  }
  return found;
}

absl::Status OwnerRecordFile::Write(const Catalog& main, const proto::Lineage& lineage,
                                    bool adopts) const {
  absl::StatusOr<FoundRecords> found = ReadRecordFile(folder_.get(), path_, lake_);
  if (adopts && absl::IsDataLoss(found.status())) found = FoundRecords();
  VARVE_RETURN_IF_ERROR(found.status());
  if (!adopts && found->own.has_value()) return absl::AlreadyExistsError("the lake has an owner");
  std::vector<OwnerRecord>& records = found->others;
  const bool replaces = adopts || !records.empty();
  const bool starts_anew = records.empty() && !found->own.has_value();
  VARVE_RETURN_IF_ERROR(
      ForgetCopies(folder_.get(), path_ + kCopiesSuffix, lake_,
                   starts_anew ? std::nullopt : std::optional(LocationOfCatalog(main))));
  // A lake that was dropped, and created again in its place.
  std::erase_if(records,
                [&](const OwnerRecord& other) { return other.home == LocationOfCatalog(main); });
  records.push_back(NewRecord(main, lineage, lake_));
  records.back().adopted = adopts || lineage.inherited_until() != 0;
  const std::string text = TextOfRecords(records);
  return replaces ? folder_->Put(path_, text) : folder_->Create(path_, text, /*model=*/"");
}

absl::Status OwnerRecordFile::NoteCopy(const Catalog& main, const proto::Lineage& lineage) const {
  const std::string path = path_ + kCopiesSuffix;
  VARVE_ASSIGN_OR_RETURN(FoundRecords copies, ReadRecordFile(folder_.get(), path, lake_));
  if (copies.own.has_value() && copies.own->id == lineage.id()) return absl::OkStatus();
  copies.others.push_back(NewRecord(main, lineage, lake_));
  return folder_->Put(path, TextOfRecords(copies.others));
}

absl::StatusOr<FoundRecords> ReadOwnerRecords(std::string_view folder, const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const OwnerRecordFile file, OwnerRecordFile::In(folder, view));
  return file.Read();
}

}  // namespace varve
