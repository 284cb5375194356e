#include "objects/file_probe.h"

#include <filesystem>
#include <optional>

#include "base/status.h"
#include "base/strings.h"

namespace varve {

absl::StatusOr<bool> FileProbe::Exists(std::string_view path) {
  constexpr std::string_view kOnDisk = "file://";
  if (const std::optional<ObjectPath> object = SplitObjectPath(path)) {
    const std::string url(object->bucket_url);
    std::unique_ptr<ObjectStore>& bucket = buckets_[url];
    if (bucket == nullptr) {
      VARVE_ASSIGN_OR_RETURN(bucket, OpenObjectStore(url));
    }
    VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> first,
                           bucket->GetRange(object->name, 0, 1));
    return first.has_value();
  }
  if (path.starts_with(kOnDisk)) {
    path.remove_prefix(kOnDisk.size());
  } else if (path.find("://") != std::string_view::npos) {
    return absl::FailedPreconditionError(StrCat(
        "cannot look for ", path, ": only for local files, S3, R2, Cloud Storage and Azure"));
  }
  std::error_code error;
  const bool is_there = std::filesystem::exists(path, error);
  if (error) {
    return absl::UnavailableError(StrCat("looking for ", path, ": ", error.message()));
  }
  return is_there;
}

}  // namespace varve
