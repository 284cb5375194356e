#include "objects/data_folder.h"

#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <iterator>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_split.h"
#include "base/file_url.h"
#include "base/status.h"
#include "base/strings.h"
#include "objects/retry.h"

namespace varve {
namespace {

// The names on the way from `root`, which ends with '/', to the file.
absl::StatusOr<std::vector<std::string>> NamesBelow(std::string_view root, std::string_view path) {
  const absl::Status outside = absl::InvalidArgumentError(
      StrCat("'", path, "' is not a file below the lake's data path '", root, "'"));
  if (!path.starts_with(root) || path.size() == root.size() || path.ends_with('/') ||
      path.find('\0') != std::string_view::npos) {
    return outside;
  }
  std::vector<std::string> names =
      absl::StrSplit(ToAbsl(path.substr(root.size())), '/', absl::SkipEmpty());
  for (const std::string& name : names) {
    if (name == "." || name == "..") return outside;
  }
  return names;
}

// In a file system, several slashes mean one. DuckDB 2.0 leaves them out of the paths that it
// stores.
std::string WithSingleSlashes(std::string_view path) {
  std::string single;
  std::ranges::unique_copy(path, std::back_inserter(single),
                           [](char a, char b) { return a == '/' && b == '/'; });
  return single;
}

absl::Status NameIsTaken(std::string_view path) {
  return absl::AlreadyExistsError(StrCat("'", path, "' exists already, and is not replaced"));
}

class BucketFolder : public DataFolder {
 public:
  BucketFolder(std::string root, size_t bucket_url_size, std::unique_ptr<ObjectStore> bucket)
      : root_(std::move(root)), bucket_url_size_(bucket_url_size), bucket_(std::move(bucket)) {}

  absl::StatusOr<std::string> Read(std::string_view path) override {
    VARVE_ASSIGN_OR_RETURN(const std::string_view key, KeyOf(path));
    VARVE_ASSIGN_OR_RETURN(std::optional<std::string> bytes, bucket_->Get(key));
    if (!bytes.has_value()) return absl::NotFoundError(StrCat("there is no object '", path, "'"));
    return *std::move(bytes);
  }

  absl::Status Create(std::string_view path, std::string_view bytes,
                      std::string_view /*model*/) override {
    VARVE_ASSIGN_OR_RETURN(const std::string_view key, KeyOf(path));
    VARVE_ASSIGN_OR_RETURN(const bool is_made, CreateOwnObject(bucket_.get(), key, bytes, {}));
    return is_made ? absl::OkStatus() : NameIsTaken(path);
  }

  absl::Status Remove(std::string_view path) override {
    VARVE_ASSIGN_OR_RETURN(const std::string_view key, KeyOf(path));
    return bucket_->Delete(key);
  }

  absl::StatusOr<int64_t> RemoveEmptyPartitions(const std::set<std::string>& spared) override {
    const std::string bucket = root_.substr(0, bucket_url_size_ + 1);
    VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> directories,
                           bucket_->ListDirectories(root_.substr(bucket.size())));
    if (directories.empty()) return 0;
    VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> files, List());
    std::set<std::string> remaining(files.begin(), files.end());
    int64_t removed = 0;
    // In reverse order, a directory comes after all that are in it.
    for (auto name = directories.rbegin(); name != directories.rend(); ++name) {
      const std::string folder = StrCat(bucket, *name, "/");
      const auto inside = remaining.lower_bound(folder);
      const auto is_above = [&](const std::string& one) { return folder.starts_with(one); };
      if (name->find('=', name->rfind('/') + 1) == std::string::npos ||
          (inside != remaining.end() && inside->starts_with(folder)) ||
          std::ranges::any_of(spared, is_above)) {
        remaining.insert(folder);
        continue;
      }
      VARVE_RETURN_IF_ERROR(bucket_->Delete(*name));
      ++removed;
    }
    return removed;
  }

  absl::Status Download(std::string_view path, const std::string& file) override {
    VARVE_ASSIGN_OR_RETURN(const std::string_view key, KeyOf(path));
    return bucket_->Download(key, file);
  }

  absl::Status Upload(const std::string& file, std::string_view path,
                      std::string_view /*model*/) override {
    VARVE_ASSIGN_OR_RETURN(const std::string_view key, KeyOf(path));
    return bucket_->Upload(key, file);
  }

  absl::StatusOr<std::string> ReadRange(std::string_view path, uint64_t offset,
                                        uint64_t size) override {
    VARVE_ASSIGN_OR_RETURN(const std::string_view key, KeyOf(path));
    VARVE_ASSIGN_OR_RETURN(std::optional<std::string> bytes, bucket_->GetRange(key, offset, size));
    if (!bytes.has_value()) return absl::NotFoundError(StrCat("there is no object '", path, "'"));
    return *std::move(bytes);
  }

  absl::Status Put(std::string_view path, std::string_view bytes) override {
    VARVE_ASSIGN_OR_RETURN(const std::string_view key, KeyOf(path));
    return bucket_->Put(key, bytes);
  }

  absl::Status PutFile(const std::string& file, std::string_view path) override {
    return Upload(file, path, /*model=*/"");
  }

  absl::StatusOr<std::vector<std::string>> List() override { return ListFolder(root_); }

  absl::StatusOr<std::vector<std::string>> ListFolder(const std::string& folder) override {
    VARVE_RETURN_IF_ERROR(KeyOf(folder + "file").status());
    VARVE_ASSIGN_OR_RETURN(std::vector<std::string> paths,
                           bucket_->List(std::string_view(folder).substr(bucket_url_size_ + 1)));
    for (std::string& path : paths) path.insert(0, root_, 0, bucket_url_size_ + 1);
    return paths;
  }

 private:
  absl::StatusOr<std::string_view> KeyOf(std::string_view path) const {
    VARVE_RETURN_IF_ERROR(NamesBelow(root_, path).status());
    return path.substr(bucket_url_size_ + 1);
  }

  const std::string root_;
  const size_t bucket_url_size_;  // the beginning of `root_`
  const std::unique_ptr<ObjectStore> bucket_;
};

class OpenFile {
 public:
  explicit OpenFile(int descriptor) : descriptor_(descriptor) {}
  OpenFile(OpenFile&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  OpenFile& operator=(OpenFile&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    return *this;
  }
  ~OpenFile() {
    if (is_open()) ::close(descriptor_);
  }

  bool is_open() const { return descriptor_ >= 0; }
  int get() const { return descriptor_; }

 private:
  int descriptor_;
};

absl::Status FileError(std::string_view doing, std::string_view path) {
  const int error = errno;
  return absl::ErrnoToStatus(error, StrCat("the server cannot ", doing, " '", path, "'"));
}

// Opens an entry of a folder, unless it is a symbolic link. Does not wait for a pipe's writer.
absl::StatusOr<OpenFile> OpenEntry(const OpenFile& folder, const std::string& name,
                                   std::string_view path) {
  OpenFile entry(
      ::openat(folder.get(), name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  if (entry.is_open()) return entry;
  if (errno != ELOOP) return FileError("open", path);
  return absl::InvalidArgumentError(
      StrCat("'", path, "' may leave the lake's data path: '", name, "' is a symbolic link"));
}

// Only root may give a file away. Otherwise the group or the mode must let the clients in.
absl::Status CopyPermissions(const struct stat& model, const OpenFile& file,
                             std::string_view path) {
  const bool has_owner = ::fchown(file.get(), model.st_uid, static_cast<gid_t>(-1)) == 0;
  const bool has_group = ::fchown(file.get(), static_cast<uid_t>(-1), model.st_gid) == 0;
  const bool group_reads = (model.st_mode & S_IRGRP) != 0;
  if ((model.st_mode & S_IROTH) == 0 && !(group_reads ? has_group : has_owner)) {
    return absl::PermissionDeniedError(StrCat("clients could not read '", path,
                                              "': the server may not give it the ",
                                              group_reads ? "group" : "owner", " of the original"));
  }
  const mode_t kept = S_ISDIR(model.st_mode) ? ACCESSPERMS | S_ISGID | S_ISVTX : ACCESSPERMS;
  return ::fchmod(file.get(), model.st_mode & kept) == 0
             ? absl::OkStatus()
             : FileError("set the permissions of", path);
}

absl::Status WriteBytes(const OpenFile& file, std::string_view bytes, std::string_view path) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(file.get(), bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) return FileError("write", path);
    if (written > 0) bytes.remove_prefix(static_cast<size_t>(written));
  }
  return absl::OkStatus();
}

absl::Status CopyBytes(const OpenFile& from, const OpenFile& to, std::string_view path) {
  constexpr size_t kPiece = size_t{1} << 26;
  while (true) {
    const ssize_t count = ::sendfile(to.get(), from.get(), nullptr, kPiece);
    if (count == 0) return absl::OkStatus();
    if (count < 0 && errno != EINTR) return FileError("copy", path);
  }
}

absl::Status MakeFolder(const OpenFile& parent, const std::string& name, std::string_view path) {
  struct stat facts {};
  if (::fstat(parent.get(), &facts) != 0) return FileError("examine the folder of", path);
  if (::mkdirat(parent.get(), name.c_str(), S_IRWXU) != 0) {
    return errno == EEXIST ? absl::OkStatus() : FileError("create the folder of", path);
  }
  VARVE_ASSIGN_OR_RETURN(const OpenFile folder, OpenEntry(parent, name, path));
  VARVE_RETURN_IF_ERROR(CopyPermissions(facts, folder, path));
  return ::fsync(parent.get()) == 0 ? absl::OkStatus() : FileError("sync", path);
}

absl::Status CopyLocalFile(const std::string& file, const OpenFile& to, std::string_view path) {
  const OpenFile from(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  return from.is_open() ? CopyBytes(from, to, path) : FileError("open", file);
}

using FileFiller = absl::FunctionRef<absl::Status(const OpenFile&)>;

// Without a model, the new file gets the permissions of its folder.
absl::Status FillAndSync(const OpenFile& file, const OpenFile& folder,
                         std::optional<struct stat> model, FileFiller fill, std::string_view path) {
  if (!model.has_value()) {
    if (::fstat(folder.get(), &model.emplace()) != 0)
      return FileError("examine the folder of", path);
    model->st_mode &= DEFFILEMODE & ~S_IWOTH;
  }
  VARVE_RETURN_IF_ERROR(CopyPermissions(*model, file, path));
  VARVE_RETURN_IF_ERROR(fill(file));
  return ::fsync(file.get()) == 0 ? absl::OkStatus() : FileError("sync", path);
}

class LocalFolder : public DataFolder {
 public:
  explicit LocalFolder(std::string root) : root_(std::move(root)) {}

  absl::Status CreateRoot() override {
    constexpr int kAsFolder = O_PATH | O_DIRECTORY | O_CLOEXEC;  // needs no right to list it
    OpenFile folder(::open(LocalRoot().starts_with('/') ? "/" : ".", kAsFolder));
    if (!folder.is_open()) return FileError("create", root_);
    for (const std::filesystem::path& name : std::filesystem::path(LocalRoot()).relative_path()) {
      if (name.empty()) continue;
      if (::faccessat(folder.get(), name.c_str(), F_OK, 0) != 0) {
        const OpenFile parent(::openat(folder.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
        if (!parent.is_open()) return FileError("create", root_);
        VARVE_RETURN_IF_ERROR(MakeFolder(parent, name, root_));
      }
      folder = OpenFile(::openat(folder.get(), name.c_str(), kAsFolder));
      if (!folder.is_open()) return FileError("open", root_);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> Read(std::string_view path) override {
    return ReadRange(path, 0, UINT64_MAX);
  }

  absl::StatusOr<std::string> ReadRange(std::string_view path, uint64_t offset,
                                        uint64_t size) override {
    struct stat facts {};
    VARVE_ASSIGN_OR_RETURN(const OpenFile file, OpenRegular(path, &facts));
    const auto end = static_cast<uint64_t>(facts.st_size);
    std::string bytes(std::min(size, end - std::min(offset, end)), '\0');
    for (size_t done = 0; done < bytes.size();) {
      const ssize_t count = ::pread(file.get(), bytes.data() + done, bytes.size() - done,
                                    static_cast<off_t>(offset + done));
      if (count == 0) return absl::UnavailableError(StrCat("'", path, "' changed while read"));
      if (count < 0 && errno != EINTR) return FileError("read", path);
      if (count > 0) done += static_cast<size_t>(count);
    }
    return bytes;
  }

  absl::Status Create(std::string_view path, std::string_view bytes,
                      std::string_view model) override {
    return Write(path, model, [&](const OpenFile& file) { return WriteBytes(file, bytes, path); });
  }

  absl::Status Remove(std::string_view path) override {
    const absl::StatusOr<Place> place = Find(path);
    if (IsMissingFolder(place.status())) {
      return absl::OkStatus();
    }
    VARVE_RETURN_IF_ERROR(place.status());
    return ::unlinkat(place->folder.get(), place->name.c_str(), 0) == 0 || errno == ENOENT
               ? absl::OkStatus()
               : FileError("remove", path);
  }

  absl::StatusOr<int64_t> RemoveEmptyPartitions(const std::set<std::string>& spared) override {
    return RemoveEmptyBelow(root_, spared);
  }

  absl::Status Download(std::string_view path, const std::string& file) override {
    struct stat facts {};
    VARVE_ASSIGN_OR_RETURN(const OpenFile from, OpenRegular(path, &facts));
    const OpenFile to(
        ::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, S_IRUSR | S_IWUSR));
    return to.is_open() ? CopyBytes(from, to, path) : FileError("create", file);
  }

  absl::Status Upload(const std::string& file, std::string_view path,
                      std::string_view model) override {
    return Write(path, model, [&](const OpenFile& to) { return CopyLocalFile(file, to, path); });
  }

  absl::Status Put(std::string_view path, std::string_view bytes) override {
    return Replace(path, [&](const OpenFile& to) { return WriteBytes(to, bytes, path); });
  }

  absl::Status PutFile(const std::string& file, std::string_view path) override {
    return Replace(path, [&](const OpenFile& to) { return CopyLocalFile(file, to, path); });
  }

  // `fill` may be called twice.
  absl::Status Replace(std::string_view path, FileFiller fill) {
    if (TryCreateWhole(path, fill)) return absl::OkStatus();
    const std::string partial = StrCat(path, kPartialSuffix);
    VARVE_RETURN_IF_ERROR(Remove(partial));
    VARVE_RETURN_IF_ERROR(Write(partial, /*model=*/"", fill));
    VARVE_ASSIGN_OR_RETURN(const Place place, Find(path));
    const int folder = place.folder.get();
    return ::renameat(folder, StrCat(place.name, kPartialSuffix).c_str(), folder,
                      place.name.c_str()) == 0
               ? absl::OkStatus()
               : FileError("rename", partial);
  }

  absl::StatusOr<std::vector<std::string>> ListFolder(const std::string& folder) override {
    const absl::Status found = Find(folder + "file").status();
    if (IsMissingFolder(found)) return std::vector<std::string>();
    VARVE_RETURN_IF_ERROR(found);
    return LocalFolder(folder).List();
  }

  absl::StatusOr<std::vector<std::string>> List() override {
    const std::string root = LocalRoot();
    std::vector<std::string> paths;
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator entry(root, error), end;
         !error && entry != end; entry.increment(error)) {
      std::error_code is_gone;
      if (std::filesystem::is_regular_file(entry->symlink_status(is_gone))) {
        paths.push_back(root_ + entry->path().string().substr(root.size()));
      }
    }
    if (error) return absl::ErrnoToStatus(error.value(), StrCat("cannot list '", root_, "'"));
    return paths;
  }

 private:
  struct Place {
    OpenFile folder;
    std::string name;
  };

  std::string LocalRoot() const { return std::string(WithoutFileScheme(root_)); }

  absl::StatusOr<int64_t> RemoveEmptyBelow(const std::string& folder,
                                           const std::set<std::string>& spared) const {
    const absl::StatusOr<Place> inside = Find(folder + "file");
    if (IsMissingFolder(inside.status())) return 0;
    VARVE_RETURN_IF_ERROR(inside.status());
    int64_t removed = 0;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(LocalFolder(folder).LocalRoot(), error), end;
         !error && entry != end; entry.increment(error)) {
      std::error_code is_gone;
      if (!std::filesystem::is_directory(entry->symlink_status(is_gone))) continue;
      const std::string name = entry->path().filename();
      if (spared.contains(StrCat(folder, name, "/"))) continue;
      VARVE_ASSIGN_OR_RETURN(const int64_t below,
                             RemoveEmptyBelow(StrCat(folder, name, "/"), spared));
      removed += below;
      if (name.find('=') == std::string::npos) continue;
      const bool is_removed = ::unlinkat(inside->folder.get(), name.c_str(), AT_REMOVEDIR) == 0;
      if (!is_removed && errno != ENOTEMPTY && errno != ENOENT) {
        return FileError("remove", folder + name);
      }
      removed += is_removed ? 1 : 0;
    }
    if (error) return absl::ErrnoToStatus(error.value(), StrCat("cannot list '", folder, "'"));
    return removed;
  }

  // Not if the data path itself is missing, as when it is not mounted.
  bool IsMissingFolder(const absl::Status& found) const {
    return absl::IsNotFound(found) && ::access(LocalRoot().c_str(), F_OK) == 0;
  }

  // Written under its own name: what a crash leaves is an orphan that DuckLake's clean-up knows.
  absl::Status Write(std::string_view path, std::string_view model, FileFiller fill) const {
    std::optional<struct stat> facts;
    if (!model.empty()) VARVE_RETURN_IF_ERROR(OpenRegular(model, &facts.emplace()).status());
    VARVE_ASSIGN_OR_RETURN(const Place place, Find(path, /*makes_folders=*/model.empty()));
    const OpenFile file(::openat(place.folder.get(), place.name.c_str(),
                                 O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
    if (!file.is_open()) return errno == EEXIST ? NameIsTaken(path) : FileError("create", path);
    absl::Status status = FillAndSync(file, place.folder, facts, fill, path);
    if (status.ok() && ::fsync(place.folder.get()) != 0) status = FileError("sync", path);
    if (!status.ok()) ::unlinkat(place.folder.get(), place.name.c_str(), 0);
    return status;
  }

  // Without a temporary name: DuckDB's search for orphans fails if a file that it has listed is
  // gone. False also if the file exists, or the file system has no O_TMPFILE.
  bool TryCreateWhole(std::string_view path, FileFiller fill) const {
    const absl::StatusOr<Place> place = Find(path, /*makes_folders=*/true);
    if (!place.ok()) return false;
    const int folder = place->folder.get();
    const char* const name = place->name.c_str();
    struct stat facts {};
    if (::fstatat(folder, name, &facts, AT_SYMLINK_NOFOLLOW) == 0) return false;
    const OpenFile file(::openat(folder, ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR | S_IWUSR));
    const std::string link = StrCat("/proc/self/fd/", file.get());
    return file.is_open() && FillAndSync(file, place->folder, std::nullopt, fill, path).ok() &&
           ::linkat(AT_FDCWD, link.c_str(), folder, name, AT_SYMLINK_FOLLOW) == 0 &&
           ::fsync(folder) == 0;
  }

  // Goes folder by folder, so that no link can be put in the way after a check.
  absl::StatusOr<Place> Find(std::string_view path, bool makes_folders = false) const {
    VARVE_ASSIGN_OR_RETURN(std::vector<std::string> names,
                           NamesBelow(WithSingleSlashes(root_), WithSingleSlashes(path)));
    OpenFile folder(::open(LocalRoot().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!folder.is_open()) return FileError("open the data path", root_);
    for (size_t i = 0; i + 1 < names.size(); ++i) {
      if (makes_folders) VARVE_RETURN_IF_ERROR(MakeFolder(folder, names[i], path));
      VARVE_ASSIGN_OR_RETURN(folder, OpenEntry(folder, names[i], path));
    }
    return Place{.folder = std::move(folder), .name = std::move(names.back())};
  }

  absl::StatusOr<OpenFile> OpenRegular(std::string_view path, struct stat* facts) const {
    VARVE_ASSIGN_OR_RETURN(const Place place, Find(path));
    VARVE_ASSIGN_OR_RETURN(OpenFile file, OpenEntry(place.folder, place.name, path));
    if (::fstat(file.get(), facts) != 0) return FileError("examine", path);
    if (!S_ISREG(facts->st_mode)) {
      return absl::InvalidArgumentError(StrCat("'", path, "' is not a regular file"));
    }
    return file;
  }

  const std::string root_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<DataFolder>> DataFolder::Open(std::string_view data_path,
                                                             const BucketOpener& open_bucket) {
  if (data_path.empty()) return absl::FailedPreconditionError("the lake has no data path");
  std::string root = StrCat(data_path, data_path.ends_with('/') ? "" : "/");
  if (const std::optional<ObjectPath> object = SplitObjectPath(root)) {
    VARVE_ASSIGN_OR_RETURN(std::unique_ptr<ObjectStore> bucket, open_bucket(object->bucket_url));
    return std::make_unique<BucketFolder>(root, object->bucket_url.size(), std::move(bucket));
  }
  if (WithoutFileScheme(root).find("://") != std::string::npos) {
    return absl::FailedPreconditionError(StrCat("the server cannot write to '", data_path,
                                                "': only to its own machine and to buckets"));
  }
  return std::make_unique<LocalFolder>(std::move(root));
}

}  // namespace varve
