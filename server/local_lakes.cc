#include "server/local_lakes.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "admin/served_directory.h"
#include "base/status.h"
#include "base/strings.h"
#include "replication/log_replica.h"
#include "server/lake_removal.h"
#include "store/row_store.h"

namespace varve {

std::vector<std::string> LocalLakes::Names() const {
  std::vector<std::string> names;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folder_, error)) {
    std::string name = entry.path().filename();
    if (admin::IsLakeName(name) && entry.is_directory(error)) names.push_back(std::move(name));
  }
  std::sort(names.begin(), names.end());
  return names;
}

bool LocalLakes::Contains(const std::string& name) const {
  return !absl::IsNotFound(CheckIsCatalog(StrCat(folder_, "/", name)));
}

absl::StatusOr<std::shared_ptr<sql::Database>> OpenLocalDatabase(const std::string& path,
                                                                 const CatalogOptions& options,
                                                                 bool detaches) {
  VARVE_ASSIGN_OR_RETURN(
      std::shared_ptr<sql::Database> database,
      sql::Database::Open(path, {.catalog = options, .create_if_missing = true}));
  for (const sql::LakeRef& lake : database->lakes()) {
    VARVE_RETURN_IF_ERROR(detaches ? DetachFromLog(lake->catalog.get())
                                   : CheckFollowsNoLog(*lake->catalog));
  }
  return database;
}

LakeSource::News LocalLakes::TakeNews() {
  return has_listed_.exchange(true) ? News() : News{.to_visit = FindCatalogsIn(folder_)};
}

absl::StatusOr<std::shared_ptr<sql::Database>> LocalLakes::Open(const std::string& name,
                                                                Purpose purpose) {
  const std::string path = StrCat(folder_, "/", name);
  std::error_code error;
  const bool is_there =
      purpose == Purpose::kVisit ? Contains(name) : std::filesystem::exists(path, error);
  if (!is_there && purpose != Purpose::kCreation) return NoSuchDatabase(name, kHowLakesAreMade);
  return OpenLocalDatabase(path, options_, detaches_);
}

absl::Status LocalLakes::Remove(const std::string& name) {
  return RemoveCatalogs(folder_, name);
}

}  // namespace varve
