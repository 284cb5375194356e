// An object store: names with bytes, reached over the network.
//
// Varve asks two things of a store that not all give: Create is atomic (of several at once one
// succeeds), and whoever reads or lists after an answer sees what was written. AWS S3, MinIO,
// Ceph's gateway (buckets without versions) and R2 give both. Answers can get lost: a request that
// failed with Unavailable may have done its work, or may do it yet.
//
// Names are parts of letters, digits, '_', '-' and '.', joined by '/'.
//
// Thread-safety: any thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace varve {

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // As people write it: "s3://bucket/lake", "file:///srv/store".
  virtual const std::string& url() const = 0;

  // Makes an object that is not there yet. false: there is one of this name, maybe by an earlier
  // attempt of this very request.
  virtual absl::StatusOr<bool> Create(std::string_view name, std::string_view bytes) = 0;
  // Makes or replaces an object.
  virtual absl::Status Put(std::string_view name, std::string_view bytes) = 0;
  // The first `most` bytes; nullopt: there is no such object.
  virtual absl::StatusOr<std::optional<std::string>> Get(std::string_view name,
                                                         uint64_t most = UINT64_MAX) = 0;
  // `size` bytes from `offset` on, at least one; fewer where the object ends before. nullopt: there
  // is no such object. For those who have another way: it gives up soon.
  virtual absl::StatusOr<std::optional<std::string>> GetRange(std::string_view name,
                                                              uint64_t offset, uint64_t size) {
    absl::StatusOr<std::optional<std::string>> bytes = Get(name, offset + size);
    if (bytes.ok() && bytes->has_value()) {
      (*bytes)->erase(0, offset);
    }
    return bytes;
  }
  // The names that begin with `prefix`, which has a '/', in order.
  virtual absl::StatusOr<std::vector<std::string>> List(std::string_view prefix) = 0;
  // The same with their sizes in bytes, of a bucket or container.
  virtual absl::StatusOr<std::map<std::string, uint64_t>> ListSizes(std::string_view /*prefix*/) {
    return absl::UnimplementedError("this store does not list sizes");
  }
  // The names of the directories that begin with `prefix`, where a service keeps them beside its
  // objects. Delete removes an empty one.
  virtual absl::StatusOr<std::vector<std::string>> ListDirectories(std::string_view /*prefix*/) {
    return std::vector<std::string>();
  }
  // Nothing happens if there is none.
  virtual absl::Status Delete(std::string_view name) = 0;

  // Files go through in pieces, whatever their size.
  virtual absl::Status Upload(std::string_view name, const std::string& file) = 0;
  // NotFound: there is no such object. The file is made or replaced.
  virtual absl::Status Download(std::string_view name, const std::string& file) = 0;
};

// List, for a store that has ListSizes.
absl::StatusOr<std::vector<std::string>> ListNames(ObjectStore* store, std::string_view prefix);

// Whether the text names an object store and not a directory: "s3://…", "file:…".
bool IsStoreUrl(std::string_view text);

// A path in a bucket or container of any service. Both parts point into the path.
struct ObjectPath {
  std::string_view bucket_url;  // for OpenObjectStore
  std::string_view name;
};
// nullopt: it is another kind of path, or no '/' follows the bucket.
std::optional<ObjectPath> SplitObjectPath(std::string_view path);

// Opens a store: s3://BUCKET[/PREFIX] (s3_store.h), az://CONTAINER[/PREFIX] (azure_store.h) or
// file:DIRECTORY (directory_store.h).
// Errors: InvalidArgument for other texts, FailedPrecondition (no credentials).
absl::StatusOr<std::unique_ptr<ObjectStore>> OpenObjectStore(std::string_view url);

}  // namespace varve
