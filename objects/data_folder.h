// The files below a lake's data path, on this machine or in an object store.
//
// Paths come from rows that clients wrote. One that leaves the data path, by its text or through a
// symbolic link, is refused with InvalidArgument.
//
// Thread-safety: one thread. Ownership: keeps its connections.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "objects/object_store.h"

namespace varve {

class DataFolder {
 public:
  // Opens an ObjectPath::bucket_url.
  using BucketOpener =
      std::function<absl::StatusOr<std::unique_ptr<ObjectStore>>(std::string_view url)>;

  // Errors: FailedPrecondition (another kind of path, no credentials).
  static absl::StatusOr<std::unique_ptr<DataFolder>> Open(std::string_view data_path,
                                                          const BucketOpener& open_bucket);
  virtual ~DataFolder() = default;

  // Creates the data path itself, and the folders above it, where they are missing. Each gets the
  // permissions of the folder around it. A bucket needs none.
  virtual absl::Status CreateRoot() { return absl::OkStatus(); }

  // All take full paths. NotFound: there is no such file.
  virtual absl::StatusOr<std::string> Read(std::string_view path) = 0;
  // Makes a durable file with the permissions of `model`. AlreadyExists: something is at `path`.
  virtual absl::Status Create(std::string_view path, std::string_view bytes,
                              std::string_view model) = 0;
  // Fewer bytes where the file ends before. Requires: size > 0.
  virtual absl::StatusOr<std::string> ReadRange(std::string_view path, uint64_t offset,
                                                uint64_t size) = 0;
  // Makes or replaces a file as a whole, with permissions as for Upload. A crash may leave a file
  // whose name has kPartialSuffix appended.
  virtual absl::Status Put(std::string_view path, std::string_view bytes) = 0;
  static constexpr std::string_view kPartialSuffix = ".partial";
  // Nothing happens if there is no such file.
  virtual absl::Status Remove(std::string_view path) = 0;

  // Removes the folders named KEY=VALUE that have no file, and returns their number. It does not
  // look into those of `spared`, which end with '/'.
  virtual absl::StatusOr<int64_t> RemoveEmptyPartitions(const std::set<std::string>& spared) = 0;

  // These go through in pieces. `file` is on this machine.
  virtual absl::Status Download(std::string_view path, const std::string& file) = 0;
  // Like Create, for a name that nobody else uses. Without a model, the file and any folder that is
  // missing get the permissions of the folder around them.
  virtual absl::Status Upload(const std::string& file, std::string_view path,
                              std::string_view model) = 0;
  // Like Put.
  virtual absl::Status PutFile(const std::string& file, std::string_view path) = 0;
  // The full paths of all files. Symbolic links are left out.
  virtual absl::StatusOr<std::vector<std::string>> List() = 0;
  // The same below a folder, which ends with '/' and may be missing.
  virtual absl::StatusOr<std::vector<std::string>> ListFolder(const std::string& folder) = 0;
};

}  // namespace varve
