#include "objects/directory_store.h"

#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "store/durable_file.h"

namespace varve {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kWorking = ".writing-";

absl::Status Failed(std::string_view what, const std::string& path, const std::error_code& error) {
  return absl::UnavailableError(StrCat(what, " ", path, ": ", error.message()));
}

std::error_code LastError() {
  return {errno, std::generic_category()};
}

bool IsAbsence(const std::error_code& error) {
  return error == std::errc::no_such_file_or_directory || error == std::errc::not_a_directory;
}

std::string FolderOf(const std::string& path) {
  return fs::path(path).parent_path().string();
}

absl::Status CopyDurably(const std::string& from, const std::string& to) {
  std::error_code error;
  fs::copy_file(from, to, fs::copy_options::overwrite_existing, error);
  return error ? Failed("copying", from, error) : SyncFile(to);
}

class DirectoryStore : public ObjectStore {
 public:
  explicit DirectoryStore(std::string directory)
      : directory_(std::move(directory)), url_(StrCat("file://", directory_)) {
    CheckIsMounted().IgnoreError();
  }

  const std::string& url() const override { return url_; }

  absl::StatusOr<bool> Create(std::string_view name, std::string_view bytes) override {
    const std::string path = PathOf(name);
    VARVE_ASSIGN_OR_RETURN(const std::string working, WorkingName(path));
    const absl::Status written = WriteDurableFile(working, bytes);
    std::error_code error;
    if (written.ok()) {
      fs::create_hard_link(working, path, error);
    }
    std::error_code ignored;
    fs::remove(working, ignored);
    VARVE_RETURN_IF_ERROR(written);
    if (error && error != std::errc::file_exists) {
      return Failed("making", path, error);
    }
    VARVE_RETURN_IF_ERROR(SyncDirectory(FolderOf(path)));
    return !error;
  }

  absl::Status Put(std::string_view name, std::string_view bytes) override {
    const std::string path = PathOf(name);
    VARVE_ASSIGN_OR_RETURN(const std::string working, WorkingName(path));
    return Replace(working, path, WriteDurableFile(working, bytes));
  }

  absl::StatusOr<std::optional<std::string>> Get(std::string_view name, uint64_t most) override {
    return GetRange(name, 0, most);
  }

  absl::StatusOr<std::optional<std::string>> GetRange(std::string_view name, uint64_t offset,
                                                      uint64_t size) override {
    const std::string path = PathOf(name);
    // Only the error of opening it says that it is absent: the next moment it may exist.
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"),
                                                               std::fclose);
    if (file == nullptr) {
      const std::error_code error = LastError();
      if (!IsAbsence(error)) return Failed("reading", path, error);
      VARVE_RETURN_IF_ERROR(CheckIsMounted());
      return std::nullopt;
    }
    struct stat facts {};
    if (::fstat(::fileno(file.get()), &facts) != 0) return Failed("reading", path, LastError());
    const auto end = static_cast<uint64_t>(facts.st_size);
    std::string bytes(offset < end ? std::min(size, end - offset) : 0, '\0');
    errno = EIO;  // a short read sets none
    if (::fseeko(file.get(), static_cast<off_t>(std::min(offset, end)), SEEK_SET) != 0 ||
        std::fread(bytes.data(), 1, bytes.size(), file.get()) != bytes.size()) {
      return Failed("reading", path, LastError());
    }
    return bytes;
  }

  absl::StatusOr<std::vector<std::string>> List(std::string_view prefix) override {
    std::vector<std::string> names;
    std::error_code error;
    const std::string folder = PathOf(prefix.substr(0, prefix.rfind('/') + 1));
    for (fs::recursive_directory_iterator it(folder, error), end; !error && it != end;
         it.increment(error)) {
      std::string name = it->path().string().substr(directory_.size() + 1);
      const std::string file = it->path().filename().string();
      std::error_code gone;
      if (name.starts_with(prefix) && !file.starts_with(kWorking) && it->is_regular_file(gone)) {
        names.push_back(std::move(name));
      }
    }
    if (error && error != std::errc::no_such_file_or_directory) {
      return absl::UnavailableError(StrCat("listing ", PathOf(prefix), ": ", error.message()));
    }
    if (names.empty()) VARVE_RETURN_IF_ERROR(CheckIsMounted());
    std::sort(names.begin(), names.end());
    return names;
  }

  absl::Status Delete(std::string_view name) override {
    const std::string path = PathOf(name);
    std::error_code error;
    fs::remove(path, error);
    return error ? Failed("removing", path, error) : absl::OkStatus();
  }

  absl::Status Upload(std::string_view name, const std::string& file) override {
    const std::string path = PathOf(name);
    VARVE_ASSIGN_OR_RETURN(const std::string working, WorkingName(path));
    return Replace(working, path, CopyDurably(file, working));
  }

  absl::Status Download(std::string_view name, const std::string& file) override {
    const std::string path = PathOf(name);
    std::error_code error;
    if (fs::exists(path, error) || error) {
      const absl::Status copied = CopyDurably(path, file);
      if (copied.ok() || fs::exists(path, error) || error) return copied;  // else just deleted
    }
    VARVE_RETURN_IF_ERROR(CheckIsMounted());
    return absl::NotFoundError(StrCat("there is no ", url_, "/", name));
  }

 private:
  std::string PathOf(std::string_view name) const { return StrCat(directory_, "/", name); }

  // Deleted objects leave their folders, so a directory that has become empty is another one, such
  // as the mount point of a file system that is gone.
  absl::Status CheckIsMounted() {
    std::error_code error;
    fs::directory_iterator entry(directory_, error);
    if (error && !IsAbsence(error)) return absl::OkStatus();
    const bool is_empty = entry == fs::directory_iterator();
    for (; !has_had_folders_ && entry != fs::directory_iterator(); entry.increment(error)) {
      if (entry->is_directory(error)) has_had_folders_ = true;
    }
    if (!is_empty || !has_had_folders_) return absl::OkStatus();
    return absl::UnavailableError(
        StrCat(directory_, " has become empty or is gone; is its file system mounted?"));
  }

  // A name to write under, in the object's folder, which is made if need be.
  absl::StatusOr<std::string> WorkingName(const std::string& path) {
    VARVE_RETURN_IF_ERROR(CheckIsMounted());
    const std::string folder = FolderOf(path);
    std::error_code error;
    fs::create_directories(folder, error);
    if (error) {
      return Failed("making", folder, error);
    }
    return StrCat(folder, "/", kWorking, RandomUuid());
  }

  // Gives what was written its own name, if it was.
  static absl::Status Replace(const std::string& working, const std::string& path,
                              const absl::Status& written) {
    std::error_code error;
    if (written.ok()) {
      fs::rename(working, path, error);
    }
    if (!written.ok() || error) {
      std::error_code ignored;
      fs::remove(working, ignored);
      return written.ok() ? Failed("making", path, error) : written;
    }
    return SyncDirectory(FolderOf(path));
  }

  const std::string directory_;
  const std::string url_;
  std::atomic<bool> has_had_folders_ = false;
};

}  // namespace

absl::StatusOr<std::unique_ptr<ObjectStore>> OpenDirectoryStore(std::string directory) {
  while (directory.size() > 1 && directory.ends_with('/')) {
    directory.pop_back();
  }
  std::error_code error;
  fs::create_directories(directory, error);
  if (!fs::is_directory(directory, error)) {
    return absl::NotFoundError(StrCat("'", directory, "' is no directory and none can be made"));
  }
  return std::make_unique<DirectoryStore>(fs::absolute(directory).string());
}

}  // namespace varve
