// Asks whether files are there, by the paths that a lake has for them: local, or in a bucket.
//
// Thread-safety: any thread. Ownership: keeps its connections.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "objects/object_store.h"

namespace varve {

class FileProbe {
 public:
  // false only where that is certain. Errors: FailedPrecondition (another kind of path, no
  // credentials), those of the store or the file system.
  // A file with fewer bytes than `least_size` does not count.
  absl::StatusOr<bool> Exists(std::string_view path, uint64_t least_size = 0);
  // The sizes of the objects below a folder that ends with '/', by their full paths.
  // Requires: it is in a bucket.
  absl::StatusOr<std::map<std::string, uint64_t>> ListSizes(std::string_view folder);

 private:
  absl::StatusOr<ObjectStore*> BucketAt(std::string_view url);

  Mutex mutex_;
  std::map<std::string, std::unique_ptr<ObjectStore>> buckets_ ABSL_GUARDED_BY(mutex_);  // by URL
};

}  // namespace varve
