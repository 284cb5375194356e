#include "lake/files/storage_access.h"

#include <cassert>
#include <filesystem>
#include <memory>
#include <optional>
#include <system_error>

#include "base/file_url.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_queue.h"
#include "lake/files/lake_storage.h"
#include "lake/files/owner_record.h"
#include "lake/files/ownership.h"
#include "objects/data_bucket.h"
#include "objects/data_folder.h"

namespace varve {
namespace {

// Key of the `default` family.
constexpr std::string_view kUsesStorageKey = "uses_storage";

absl::Status ProbeDataPath(const std::string& data_path, MissingFolder missing) {
  if (!IsAbsolutePath(WithoutFileScheme(data_path))) {
    return absl::FailedPreconditionError(
        "it is relative, so each client would take it for another folder; use an absolute path");
  }
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DataFolder> folder,
                         DataFolder::Open(data_path, OpenDataBucket));
  if (missing == MissingFolder::kCreate) VARVE_RETURN_IF_ERROR(folder->CreateRoot());
  const std::string probe = StrCat(data_path, data_path.ends_with('/') ? "" : "/", kOwnerRecordName,
                                   ".probe-", RandomUuid());
  VARVE_RETURN_IF_ERROR(folder->Put(probe, "probe\n"));
  absl::Status status = folder->Read(probe).status();
  status.Update(folder->Remove(probe));
  status.Update(folder->ListFolder(probe + "/").status());
  return status;
}

}  // namespace

absl::Status RefuseWithoutStorage(std::string_view doing) {
  assert(!doing.empty());
  return absl::FailedPreconditionError(
      StrCat("cannot ", doing,
             ": that needs the lake's files, and the lake is catalog-only here. Run it on a server "
             "without --catalog-only, or with the command varve while no server runs"));
}

absl::StatusOr<bool> UsesStorage(const Catalog& catalog) {
  VARVE_ASSIGN_OR_RETURN(const auto mark,
                         MainOf(catalog).LatestState()->GetDefault(kUsesStorageKey));
  return mark.has_value();
}

absl::Status ClearUsesStorage(Catalog* main) {
  assert(main->main() == nullptr);
  VARVE_ASSIGN_OR_RETURN(const bool is_marked, UsesStorage(*main));
  if (!is_marked) return absl::OkStatus();
  return main->Commit({.prepare = [](Commit& commit) {
    commit.PutDefault(std::string(kUsesStorageKey), std::nullopt);
    return absl::OkStatus();
  }});
}

void MarkUsesStorage(Commit* commit) {
  commit->PutDefault(std::string(kUsesStorageKey), "1");
}

absl::Status PrepareNewDataPath(const std::string& data_path, MissingFolder missing) {
  assert(!data_path.empty());
  const absl::Status status = ProbeDataPath(data_path, missing);
  if (status.ok()) return status;
  return absl::FailedPreconditionError(
      StrCat("no lake was created, because the server cannot use ", "the data path '", data_path,
             "': ", MessageOf(status), ". Either ", kStorageRemedies));
}

absl::StatusOr<std::unique_ptr<DataFolder>> OpenFolderForRows(const Catalog& catalog,
                                                              const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<DataFolder> folder, OpenLakeFolder(view));
  VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership, ReadOwnershipIfSeen(catalog, view));
  if (ownership.kind != FileOwnership::Kind::kUnknown) return folder;
  return absl::FailedPreconditionError(
      StrCat("no file is written while ", ownership.Explanation(), " (", ownership.Remedy(), ")"));
}

void CreateDataFolder(const std::string& data_path) {
  const std::filesystem::path folder(WithoutFileScheme(data_path));
  std::error_code ignored;
  if (folder.is_absolute()) std::filesystem::create_directory(folder, ignored);
}

}  // namespace varve
