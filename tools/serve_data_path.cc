#include "tools/serve_data_path.h"

#include <cassert>
#include <filesystem>
#include <memory>
#include <string_view>
#include <system_error>
#include <vector>

#include "base/file_url.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/bootstrap.h"
#include "catalog/lake_choice.h"
#include "lake/files/owner_record.h"
#include "lake/files/storage_access.h"
#include "relations/ducklake_version.h"
#include "server/lake_service.h"
#include "tools/exit_codes.h"

namespace varve {
namespace {

bool IsRemoteDataPath(std::string_view path) {
  return WithoutFileScheme(path).find("://") != std::string_view::npos;
}

std::string WithFinalSlash(std::string path) {
  if (!path.ends_with('/')) path += '/';
  return path;
}

// Returns one text for all spellings of a folder. A local path becomes absolute and loses its
// links, as far as this process can follow them.
std::string CanonicalDataPath(const std::string& path) {
  if (IsRemoteDataPath(path)) return WithFinalSlash(path);
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::absolute(WithoutFileScheme(path), error);
  const std::filesystem::path real = std::filesystem::weakly_canonical(whole, error);
  return WithFinalSlash(error ? whole.lexically_normal() : real);
}

}  // namespace

absl::StatusOr<std::string> ResolveDataPath(const std::string& typed) {
  assert(!typed.empty());
  const auto refuse = [&](std::string_view reason) {
    return UsageError(StrCat("--data-path=", typed, ": ", reason));
  };
  const std::string_view local = WithoutFileScheme(typed);
  const bool is_relative = !local.starts_with('/') && !IsRemoteDataPath(typed);
  // A relative path such as s3:/bucket or s3:bucket is a mistyped URL.
  if (typed.ends_with("://") || (is_relative && local.find(':') < local.find('/'))) {
    return refuse("expected a folder, or a URL such as s3://BUCKET/PREFIX");
  }
  const std::string path = is_relative ? CanonicalDataPath(typed) : WithFinalSlash(typed);
  if (!IsValidUtf8(path)) return refuse("the path is no valid UTF-8 text");
  if (path.find('\\') != std::string::npos) {
    return refuse("DuckDB would take the backslash for a separator");
  }
  std::error_code error;
  if (!IsRemoteDataPath(typed) && std::filesystem::is_regular_file(local, error)) {
    return refuse("expected a folder, but this is a file");
  }
  return path;
}

absl::Status EnsureLake(const LakeService& service, const std::string& data_path) {
  assert(data_path.ends_with('/') && service.Lakes().size() == 1);
  std::vector<std::string> others;
  for (const auto& [name, catalog] : service.OpenCatalogs()) {
    if (!HoldsLake(*catalog)) continue;
    VARVE_ASSIGN_OR_RETURN(const std::string stored, DataPathOfView(catalog->Current()));
    if (CanonicalDataPath(stored) == CanonicalDataPath(data_path)) return absl::OkStatus();
    others.push_back(StrCat("'", stored, "'"));
  }
  if (!others.empty()) {
    return UsageError(StrCat("--data-path is '", data_path,
                             "', but this catalog's lake has the data path ",
                             StrJoin(others, " or "),
                             ". Give that path, or leave the flag out. If the files have moved, "
                             "run 'varve relocate' first"));
  }
  const std::shared_ptr<Catalog> of_public = service.UsersCatalog();
  if (!of_public->takes_commits()) {
    LogWarning(
        "--data-path creates no lake, because this server is a follower; start the writer with "
        "the flag, or attach it with DATA_PATH");
    return absl::OkStatus();
  }
  if (!service.WorkerProgramOf(service.Lakes().front()).empty()) {
    VARVE_RETURN_IF_ERROR(PrepareNewDataPath(data_path, MissingFolder::kCreate));
  }
  VARVE_RETURN_IF_ERROR(CreateLakeIn(
      of_public.get(), {.data_path = data_path, .ducklake_version = std::string(kCommonDuckLake)}));
  LogInfo(StrCat("created a lake of DuckLake ", kCommonDuckLake, " in the data path ", data_path));
  return absl::OkStatus();
}

}  // namespace varve
