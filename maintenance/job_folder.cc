#include "maintenance/job_folder.h"

#include <filesystem>
#include <system_error>

#include "base/status.h"
#include "base/strings.h"

namespace varve {

absl::StatusOr<std::unique_ptr<JobFolder>> JobFolder::Create(const std::string& path,
                                                             TableDirectories lake) {
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::absolute(path, error);
  if (!error) std::filesystem::remove_all(folder, error);
  if (!error) std::filesystem::create_directories(folder, error);
  if (!error) std::filesystem::permissions(folder, std::filesystem::perms::owner_all, error);
  if (error) return absl::ErrnoToStatus(error.value(), StrCat("cannot create ", path));
  return std::unique_ptr<JobFolder>(new JobFolder(folder, std::move(lake)));
}

JobFolder::~JobFolder() {
  std::error_code error;
  std::filesystem::remove_all(path_, error);
}

absl::StatusOr<std::string> JobFolder::Download(const std::string& path) {
  if (const auto known = names_.find(path); known != names_.end()) return known->second;
  // A DataFolder refuses every path that is not below it.
  const std::string root = lake_.ReadableRootOf(path).value_or(lake_.data_path());
  std::unique_ptr<DataFolder>& source = sources_[root];
  if (source == nullptr) {
    VARVE_ASSIGN_OR_RETURN(source, DataFolder::Open(root, OpenObjectStore));
  }
  const std::string name = StrCat("input-", names_.size(), ".parquet");
  VARVE_RETURN_IF_ERROR(source->Download(path, PathOf(name)));
  return names_[path] = name;
}

}  // namespace varve
