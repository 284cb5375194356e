#include "catalog/upkeep/path_aliases.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "base/file_url.h"
#include "base/strings.h"

namespace varve {
namespace {

std::string FolderWithoutAliases(std::string_view folder) {
  if (!folder.starts_with('/')) return std::string(folder);
  std::error_code error;
  const std::filesystem::path resolved = std::filesystem::weakly_canonical(folder, error);
  return ((error ? std::filesystem::path(folder) : resolved) / "").lexically_normal().string();
}

bool HasPlainSteps(std::string_view path) {
  return !path.starts_with('/') && !path.starts_with('.') &&
         path.find("//") == std::string_view::npos && path.find("/.") == std::string_view::npos;
}

// What follows the scheme, if that is one of S3's.
std::optional<std::string_view> BucketAndKeyOf(std::string_view path) {
  for (const std::string_view scheme : {"s3://", "s3a://", "s3n://"}) {
    if (path.starts_with(scheme)) return path.substr(scheme.size());
  }
  return std::nullopt;
}

// What a path says of its place, whatever a client's secrets make of the rest.
struct Location {
  std::string service;  // begins with the name of each service that may stand for it
  std::string path;     // from the root, bucket or container on
};

// container/key, account.host/container/key or container@account.host/key
Location AzureLocationOf(std::string_view url) {
  const std::string_view first = url.substr(0, url.find('/'));
  const size_t dot = first.find('.');
  if (dot == std::string_view::npos) return {"azure ", std::string(url)};
  const size_t account = first.find('@') + 1;
  const std::string_view rest = url.substr(std::min(first.size() + 1, url.size()));
  return {StrCat("azure ", AsciiStrToLower(first.substr(account, dot - account)), "."),
          account == 0 ? std::string(rest) : StrCat(first.substr(0, account - 1), "/", rest)};
}

Location LocationOf(std::string_view path) {
  path = WithoutFileScheme(path);
  const size_t colon = path.find("://");
  if (colon == std::string_view::npos || path.starts_with('/')) return {"file", std::string(path)};
  const std::string scheme = AsciiStrToLower(path.substr(0, colon));
  const std::string_view rest = path.substr(colon + 3);
  if (scheme.starts_with("az") || scheme.starts_with("abfs")) return AzureLocationOf(rest);
  if (scheme.starts_with("s3")) return {"bucket ", std::string(rest)};  // takes any endpoint
  return {StrCat("bucket ", scheme == "gcs" ? "gs" : scheme), std::string(rest)};
}

}  // namespace

const std::string& PathAliases::Resolved(std::string_view folder) {
  const auto [entry, is_new] = resolved_.try_emplace(ToAbsl(folder));
  if (is_new) entry->second = FolderWithoutAliases(folder);
  return entry->second;
}

std::string PathAliases::Resolve(std::string_view path) {
  path = WithoutFileScheme(path);
  if (!path.starts_with('/')) return std::string(path);
  const size_t name = path.rfind('/') + 1;
  std::string plain = StrCat(Resolved(path.substr(0, name)), path.substr(name));
  if (const std::string& root = Resolved(WithoutFileScheme(data_path_)); plain.starts_with(root)) {
    plain.replace(0, root.size(), data_path_);
  }
  return plain;
}

std::optional<std::string> PathAliases::Respell(std::string_view path) {
  if (const auto key = BucketAndKeyOf(path), root = BucketAndKeyOf(data_path_);
      key.has_value() && root.has_value() && key->starts_with(*root) &&
      !path.starts_with(data_path_)) {
    return StrCat(data_path_, key->substr(root->size()));
  }
  if (!WithoutFileScheme(path).starts_with('/') ||
      (path.starts_with(data_path_) && HasPlainSteps(path.substr(data_path_.size())))) {
    return std::nullopt;
  }
  std::string plain = Resolve(path);
  if (!plain.starts_with(data_path_) && path.starts_with(data_path_) &&
      path.find("/../", data_path_.size() - 1) == std::string_view::npos) {
    const std::filesystem::path below = StrCat("./", path.substr(data_path_.size()));
    plain = data_path_ + below.lexically_normal().string();
  }
  return plain == path ? std::nullopt : std::optional(std::move(plain));
}

bool PathAliases::IsUncertain(std::string_view path) {
  if (path.starts_with('/') || path.starts_with(data_path_)) return IsLostOutside(path);
  const size_t scheme = path.find("://");
  return scheme == std::string_view::npos || !data_path_.starts_with(path.substr(0, scheme + 1)) ||
         IsLostOutside(path);
}

bool PathAliases::IsLostOutside(std::string_view path) {
  const std::string_view local = WithoutFileScheme(path);
  if (!local.starts_with('/') || AsListed(path).starts_with(data_path_)) return false;
  std::error_code ignored;
  return !std::filesystem::exists(local, ignored);
}

bool MayLieIn(std::string_view path, std::string_view folder) {
  const Location inner = LocationOf(path);
  const Location outer = LocationOf(folder);
  return (inner.service.starts_with(outer.service) || outer.service.starts_with(inner.service)) &&
         inner.path.starts_with(outer.path);
}

bool FoldersOverlap(std::string_view one, std::string_view other) {
  const auto overlap = [](std::string_view a, std::string_view b) {
    return MayLieIn(a, b) || MayLieIn(b, a);
  };
  const auto resolve = [](std::string_view folder) {
    const Location location = LocationOf(folder);
    return FolderWithoutAliases(location.service == "file" ? location.path : folder);
  };
  return overlap(one, other) || overlap(resolve(one), resolve(other));
}

}  // namespace varve
