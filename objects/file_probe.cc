#include "objects/file_probe.h"

#include <algorithm>
#include <cassert>
#include <filesystem>
#include <optional>

#include "base/file_url.h"
#include "base/status.h"
#include "base/strings.h"
#include "objects/data_bucket.h"

namespace varve {

absl::StatusOr<ObjectStore*> FileProbe::BucketAt(std::string_view url) {
  const MutexLock lock(&mutex_);
  std::unique_ptr<ObjectStore>& bucket = buckets_[std::string(url)];
  if (bucket == nullptr) {
    VARVE_ASSIGN_OR_RETURN(bucket, OpenDataBucket(url));
  }
  return bucket.get();
}

absl::StatusOr<std::map<std::string, uint64_t>> FileProbe::ListSizes(std::string_view folder) {
  const std::optional<ObjectPath> object = SplitObjectPath(folder);
  assert(object.has_value() && folder.ends_with('/'));
  VARVE_ASSIGN_OR_RETURN(ObjectStore* const bucket, BucketAt(object->bucket_url));
  VARVE_ASSIGN_OR_RETURN(const auto listed, bucket->ListSizes(object->name));
  std::map<std::string, uint64_t> sizes;
  for (const auto& [name, size] : listed)
    sizes.emplace(StrCat(object->bucket_url, "/", name), size);
  return sizes;
}

absl::StatusOr<bool> FileProbe::Exists(std::string_view path, uint64_t least_size) {
  if (const std::optional<ObjectPath> object = SplitObjectPath(path)) {
    VARVE_ASSIGN_OR_RETURN(ObjectStore* const bucket, BucketAt(object->bucket_url));
    VARVE_ASSIGN_OR_RETURN(
        const std::optional<std::string> byte,
        bucket->GetRange(object->name, std::max<uint64_t>(least_size, 1) - 1, 1));
    return byte.has_value() && (least_size == 0 || !byte->empty());
  }
  path = WithoutFileScheme(path);
  if (path.find("://") != std::string_view::npos) {
    return absl::FailedPreconditionError(StrCat(
        "cannot look for ", path, ": only for local files, S3, R2, Cloud Storage and Azure"));
  }
  std::error_code error;
  const bool is_there = std::filesystem::exists(path, error) &&
                        (path.ends_with('/') || !std::filesystem::is_directory(path, error)) &&
                        (least_size == 0 || std::filesystem::file_size(path, error) >= least_size);
  if (error) {
    return absl::UnavailableError(StrCat("looking for ", path, ": ", error.message()));
  }
  return is_there;
}

}  // namespace varve
