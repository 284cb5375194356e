#include "interchange/duckdb/duckdb_library.h"

#include <dlfcn.h>

#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <vector>

#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

constexpr char kFileName[] = "libduckdb.so";

std::vector<std::string> PlacesToLook() {
  // Whoever names a library wants that one or none.
  if (const char* named = std::getenv("VARVE_DUCKDB_LIBRARY"); named != nullptr && *named != 0) {
    return {named};
  }
  std::vector<std::string> places;
  std::error_code error;
  const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", error);
  if (!error) {
    const std::filesystem::path folder = program.parent_path();
    places.push_back(folder / kFileName);
    places.push_back(folder.parent_path() / "lib" / "varve" / kFileName);
    // build/<preset>/bin/<program>, build/third_party/duckdb
    places.push_back(folder.parent_path().parent_path() / "third_party" / "duckdb" / kFileName);
  }
  places.emplace_back(kFileName);
  return places;
}

absl::StatusOr<const DuckDbLibrary*> Load(DuckDbLibrary::Release release) {
  void* handle = nullptr;
  std::string path;
  std::string reason;
  for (std::string place : PlacesToLook()) {
    const std::filesystem::path newer = std::filesystem::path(place).replace_filename(kNewerDuckDb);
    if (release == DuckDbLibrary::Release::kNewer && newer.has_parent_path() &&
        std::filesystem::exists(newer)) {
      place = newer;
    }
    // A place that does not exist is no reason to give; the loader would name the last one only.
    const bool is_file = place.find('/') != std::string::npos;
    if (is_file && !std::filesystem::exists(place)) {
      continue;
    }
    // Binding every function at once would take a large part of a short job.
    handle = dlopen(place.c_str(), RTLD_LAZY | RTLD_LOCAL);
    if (handle != nullptr) {
      path = place;
      break;
    }
    if (is_file) {
      // NOLINTNEXTLINE(concurrency-mt-unsafe): glibc keeps it for each thread
      reason = StrCat(" (", dlerror(), ")");
    }
  }
  if (handle == nullptr) {
    return absl::FailedPreconditionError(
        StrCat("DuckDB's library is needed for this and was not found", reason,
               ": put libduckdb.so beside the program, or set VARVE_DUCKDB_LIBRARY to its path "
               "(scripts/install_duckdb.sh fetches it)"));
  }
  auto* library = new DuckDbLibrary;  // for as long as the process lives
  library->path = path;
  const char* missing = nullptr;
#define VARVE_DUCKDB_FIND(name)                                                              \
  library->name = reinterpret_cast<decltype(library->name)>(dlsym(handle, "duckdb_" #name)); \
  missing = library->name == nullptr && missing == nullptr ? "duckdb_" #name : missing;
  VARVE_DUCKDB_FUNCTIONS(VARVE_DUCKDB_FIND)
#undef VARVE_DUCKDB_FIND
  if (missing != nullptr) {
    delete library;
    return absl::FailedPreconditionError(
        StrCat(path, " has no ", missing, ": DuckDB 1.4.4 or later is needed"));
  }
  return library;
}

}  // namespace

absl::StatusOr<const DuckDbLibrary*> DuckDbLibrary::Get(Release release) {
  static const auto* const loaded = new absl::StatusOr<const DuckDbLibrary*>(Load(release));
  return *loaded;
}

}  // namespace varve
