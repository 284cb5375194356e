#include "base/status.h"
#include "base/strings.h"
#include "objects/azure_store.h"
#include "objects/directory_store.h"
#include "objects/object_store.h"
#include "objects/s3_store.h"

namespace varve {
namespace {

constexpr std::string_view kFile = "file:";

}  // namespace

bool IsStoreUrl(std::string_view text) {
  return IsBucketUrl(text) || ParseAzureUrl(text).has_value() || text.starts_with(kFile);
}

absl::StatusOr<std::vector<std::string>> ListNames(ObjectStore* store, std::string_view prefix) {
  VARVE_ASSIGN_OR_RETURN(const auto sizes, store->ListSizes(prefix));
  std::vector<std::string> names;
  names.reserve(sizes.size());
  for (const auto& [name, size] : sizes) names.push_back(name);
  return names;
}

std::optional<ObjectPath> SplitObjectPath(std::string_view path) {
  size_t slash = std::string_view::npos;
  if (const std::optional<AzureUrl> azure = ParseAzureUrl(path)) {
    slash = path.size() - azure->path.size() - 1;
  } else if (IsBucketUrl(path)) {
    slash = path.find('/', path.find("://") + 3);
  }
  if (slash == std::string_view::npos || path[slash] != '/') return std::nullopt;
  return ObjectPath{.bucket_url = path.substr(0, slash), .name = path.substr(slash + 1)};
}

absl::StatusOr<std::unique_ptr<ObjectStore>> OpenObjectStore(std::string_view url) {
  if (IsBucketUrl(url)) {
    VARVE_ASSIGN_OR_RETURN(S3StoreOptions options, S3OptionsFromEnvironment(url));
    return OpenS3Store(std::move(options));
  }
  if (ParseAzureUrl(url).has_value()) {
    VARVE_ASSIGN_OR_RETURN(AzureStoreOptions options, AzureOptionsFromEnvironment(url));
    return OpenAzureStore(std::move(options));
  }
  if (url.starts_with(kFile)) {
    url.remove_prefix(kFile.size());
    if (url.starts_with("//")) {
      url.remove_prefix(2);
    }
    if (!url.empty()) {
      return OpenDirectoryStore(std::string(url));
    }
  }
  return absl::InvalidArgumentError(StrCat("'", url,
                                           "' is no object store: expected s3://BUCKET/PREFIX or "
                                           "file:DIRECTORY, or az://CONTAINER/PREFIX for Azure"));
}

}  // namespace varve
