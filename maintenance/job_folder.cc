#include "maintenance/job_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "base/coding.h"
#include "base/mutex.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "maintenance/worker_limits.h"
#include "objects/data_bucket.h"

namespace varve {
namespace {

constexpr std::string_view kFolderPrefix = "fold.tmp";

// A descriptor; -1: somebody else has locked it.
int LockFolder(const std::filesystem::path& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
  if (descriptor < 0 || ::flock(descriptor, LOCK_EX | LOCK_NB) == 0) return descriptor;
  ::close(descriptor);
  return -1;
}

// Held from a folder's creation until it is locked.
Mutex& CreationMutex() {
  static auto& mutex = *new Mutex;
  return mutex;
}

std::string ScratchRootOf(const std::string& catalog) {
  std::string scratch = CurrentWorkerLimits().scratch;
  return scratch.empty() ? catalog : scratch;
}

void RemoveAbandonedFolders(const std::filesystem::path& root) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(root, error), end; !error && entry != end;
       entry.increment(error)) {
    if (!JobFolder::IsScratchName(entry->path().filename().string())) continue;
    if (const int lock = LockFolder(entry->path()); lock >= 0) {
      std::error_code ignored;
      std::filesystem::remove_all(entry->path(), ignored);
      ::close(lock);
    }
  }
}

}  // namespace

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

absl::StatusOr<std::unique_ptr<JobFolder>> JobFolder::CreateTemporary(TableDirectories lake) {
  std::error_code error;
  const std::filesystem::path root = std::filesystem::temp_directory_path(error);
  if (error) return absl::ErrnoToStatus(error.value(), "there is no folder for temporary files");
  return Create(root / ("varve-" + RandomUuid()), std::move(lake));
}

absl::StatusOr<std::unique_ptr<JobFolder>> JobFolder::CreateInScratch(const std::string& catalog,
                                                                      TableDirectories lake) {
  const std::string root = ScratchRootOf(catalog);
  const MutexLock lock(&CreationMutex());
  RemoveAbandonedFolders(root);
  VARVE_ASSIGN_OR_RETURN(
      std::unique_ptr<JobFolder> folder,
      Create(StrCat(root, "/", kFolderPrefix, "-", RandomUuid()), std::move(lake)));
  folder->lock_ = LockFolder(folder->path_);
  return folder;
}

bool JobFolder::IsScratchName(std::string_view name) {
  return name.starts_with(kFolderPrefix);
}

void JobFolder::RemoveAbandoned(const std::string& catalog) {
  const MutexLock lock(&CreationMutex());
  RemoveAbandonedFolders(ScratchRootOf(catalog));
}

JobFolder::~JobFolder() {
  std::error_code error;
  std::filesystem::remove_all(path_, error);
  if (lock_ >= 0) ::close(lock_);
}

int64_t JobFolder::CountBytes() const {
  int64_t bytes = 0;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator entry(path_, error), end;
       !error && entry != end; entry.increment(error)) {
    std::error_code is_gone;
    const uintmax_t size = entry->file_size(is_gone);
    if (!is_gone) bytes += static_cast<int64_t>(size);
  }
  return bytes;
}

absl::StatusOr<DataFolder*> JobFolder::SourceOf(const std::string& path) {
  // A DataFolder refuses every path that is not below it.
  const std::string root = lake_.ReadableRootOf(path).value_or(lake_.data_path());
  std::unique_ptr<DataFolder>& source = sources_[root];
  if (source == nullptr) {
    VARVE_ASSIGN_OR_RETURN(source, DataFolder::Open(root, OpenDataBucket));
  }
  return source.get();
}

absl::StatusOr<std::string> JobFolder::DownloadFooter(const std::string& path, uint64_t size) {
  constexpr std::string_view kMagic = "PAR1";
  constexpr uint64_t kTailBytes = sizeof(uint32_t) + kMagic.size();
  constexpr uint64_t kMaxFooterBytes = uint64_t{256} << 20;
  VARVE_ASSIGN_OR_RETURN(DataFolder* const source, SourceOf(path));
  VARVE_ASSIGN_OR_RETURN(const std::string tail,
                         source->ReadRange(path, size - std::min(size, kTailBytes), kTailBytes));
  std::string_view rest = tail;
  uint32_t length = 0;
  if (!GetLittleEndian(&rest, &length) || rest != kMagic || length == 0 ||
      length + kTailBytes > std::min(size, kMaxFooterBytes)) {
    return absl::NotFoundError(StrCat("'", path, "' is not a Parquet file of ", size, " bytes"));
  }
  VARVE_ASSIGN_OR_RETURN(const std::string footer,
                         source->ReadRange(path, size - kTailBytes - length, length));
  std::string name = RandomUuid();
  if (!(std::ofstream(PathOf(name), std::ios::binary) << kMagic << footer << tail).flush()) {
    return absl::UnavailableError(StrCat("cannot write to ", path_));
  }
  return name;
}

void JobFolder::RemoveDownloads() {
  std::error_code ignored;
  for (const auto& [path, name] : names_) std::filesystem::remove(PathOf(name), ignored);
  names_.clear();
}

absl::StatusOr<std::string> JobFolder::Download(const std::string& path) {
  if (const auto known = names_.find(path); known != names_.end()) return known->second;
  VARVE_ASSIGN_OR_RETURN(DataFolder* const source, SourceOf(path));
  const std::string name = StrCat("input-", downloads_++, ".parquet");
  VARVE_RETURN_IF_ERROR(source->Download(path, PathOf(name)));
  return names_[path] = name;
}

}  // namespace varve
