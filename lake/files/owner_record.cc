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

absl::Status OwnerRecordFile::Write(const Catalog& main, const proto::Lineage& lineage,
                                    bool adopts) const {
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
      nlohmann::json(records).dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
  return replaces ? folder_->Put(path_, text) : folder_->Create(path_, text, /*model=*/"");
}

absl::StatusOr<FoundRecords> ReadOwnerRecords(std::string_view folder, const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const OwnerRecordFile file, OwnerRecordFile::In(folder, view));
  return file.Read();
}

}  // namespace varve
