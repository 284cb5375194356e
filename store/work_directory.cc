#include "store/work_directory.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "store/durable_file.h"
#include "store/row_store.h"

namespace varve {
namespace {

std::string WithoutTrailingSlashes(std::string path) {
  while (path.size() > 1 && path.back() == '/') {
    path.pop_back();
  }
  return path;
}

absl::Status CheckNothingAt(const std::string& path) {
  std::error_code error;
  const bool exists = std::filesystem::exists(std::filesystem::symlink_status(path, error));
  const bool empty_directory = exists && std::filesystem::is_directory(path, error) &&
                               std::filesystem::is_empty(path, error);
  if (!exists || empty_directory) {
    return absl::OkStatus();
  }
  return absl::AlreadyExistsError(
      CheckIsCatalog(path).ok()
          ? StrCat(path, " holds a catalog already; choose another path (or remove that one)")
          : StrCat(path, " exists; choose another path"));
}

// What stands at the working name may be cleared only if such work left it: the lock file is the
// first thing each makes.
absl::Status CheckIsLeftover(const std::string& path, std::string_view what) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) {
    return absl::OkStatus();
  }
  const bool ours = std::filesystem::is_directory(path, error) &&
                    (std::filesystem::is_empty(path, error) ||
                     std::filesystem::exists(StrCat(path, "/", CatalogLock::kFileName), error));
  return ours ? absl::OkStatus()
              : absl::AlreadyExistsError(StrCat(path, " is in the way: ", what,
                                                " works there, and it holds something else; move "
                                                "it or choose another path"));
}

}  // namespace

std::string WorkDirectory::PathFor(const std::string& target, std::string_view suffix) {
  std::filesystem::path path = WithoutTrailingSlashes(target);
  return path.replace_filename(StrCat(".", path.filename().string(), suffix));
}

absl::StatusOr<std::unique_ptr<WorkDirectory>> WorkDirectory::Create(std::string target,
                                                                     std::string_view suffix,
                                                                     std::string_view what) {
  target = WithoutTrailingSlashes(std::move(target));
  if (target.empty()) {
    return absl::InvalidArgumentError("the path is empty");
  }
  VARVE_RETURN_IF_ERROR(CheckNothingAt(target));
  std::string path = PathFor(target, suffix);
  VARVE_RETURN_IF_ERROR(CheckIsLeftover(path, what));
  std::unique_ptr<WorkDirectory> work(new WorkDirectory(std::move(target), std::move(path)));
  VARVE_RETURN_IF_ERROR(work->MakeParents());
  std::error_code error;
  std::filesystem::create_directory(work->path_, error);
  if (error) {
    return absl::NotFoundError(StrCat("cannot make ", work->path_, ": ", error.message()));
  }
  VARVE_ASSIGN_OR_RETURN(work->lock_, CatalogLock::Acquire(work->path_));
  // Whatever a killed process left is ours to remove now that we hold its lock.
  for (const auto& entry : std::filesystem::directory_iterator(work->path_, error)) {
    if (entry.path().filename() != CatalogLock::kFileName) {
      std::filesystem::remove_all(entry.path(), error);
    }
  }
  return work;
}

WorkDirectory::~WorkDirectory() {
  std::error_code ignored;
  if (lock_ != nullptr) {
    std::filesystem::remove_all(path_, ignored);
  }
  for (auto parent = made_parents_.rbegin(); parent != made_parents_.rend(); ++parent) {
    ::rmdir(parent->c_str());  // not if something else has come to lie there
  }
}

absl::Status WorkDirectory::MakeParents() {
  std::vector<std::string> missing;  // the innermost first
  std::error_code error;
  for (std::filesystem::path parent = std::filesystem::path(target_).parent_path();
       !parent.empty() && !std::filesystem::exists(parent, error); parent = parent.parent_path()) {
    missing.push_back(parent.string());
  }
  for (auto parent = missing.rbegin(); parent != missing.rend(); ++parent) {
    if (std::filesystem::create_directory(*parent, error)) {
      made_parents_.push_back(*parent);
    } else if (error) {
      return absl::NotFoundError(StrCat("cannot make ", *parent, ": ", error.message()));
    }
  }
  return absl::OkStatus();
}

absl::Status WorkDirectory::KeepParents() {
  const std::vector<std::string> made = std::exchange(made_parents_, {});
  for (const std::string& parent : made) {
    const std::filesystem::path above = std::filesystem::path(parent).parent_path();
    VARVE_RETURN_IF_ERROR(SyncDirectory(above.empty() ? "." : above.string()));
  }
  return absl::OkStatus();
}

absl::Status WorkDirectory::Publish() {
  VARVE_RETURN_IF_ERROR(SyncDirectory(path_));
  VARVE_RETURN_IF_ERROR(PublishDirectory(path_, target_));
  lock_.reset();
  return KeepParents();
}

absl::Status WorkDirectory::PublishEntry(std::string_view name) {
  const std::string entry = StrCat(path_, "/", name);
  std::error_code error;
  if (std::filesystem::is_directory(entry, error)) {
    VARVE_RETURN_IF_ERROR(SyncDirectory(entry));
    VARVE_RETURN_IF_ERROR(PublishDirectory(entry, target_));
    return KeepParents();
  }
  // A link, unlike a rename, never replaces a file that came meanwhile.
  if (::link(entry.c_str(), target_.c_str()) != 0) {
    return errno == EEXIST
               ? absl::AlreadyExistsError(StrCat(target_, " exists; choose another path"))
               : absl::ErrnoToStatus(errno, StrCat("cannot create ", target_));
  }
  const std::filesystem::path above = std::filesystem::path(target_).parent_path();
  VARVE_RETURN_IF_ERROR(SyncDirectory(above.empty() ? "." : above.string()));
  return KeepParents();
}

}  // namespace varve
