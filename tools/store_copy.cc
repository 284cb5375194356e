#include "tools/store_copy.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "objects/object_store.h"
#include "replication/columnar_objects.h"
#include "replication/set_aside.h"
#include "replication/shared_catalog.h"
#include "replication/shared_catalog_set.h"
#include "store/catalog_lock.h"
#include "store/row_store.h"

namespace varve {
namespace {

absl::StatusOr<SharedCatalogOptions> OptionsOfCopy(const std::string& url,
                                                   const StoreCopyOptions& how) {
  const auto folder = [](const char* variable) -> std::string {
    const char* const value = std::getenv(variable);  // NOLINT(concurrency-mt-unsafe): never set
    return value == nullptr ? "" : value;
  };
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> store, OpenObjectStore(url));
  std::string name = store->url();  // one for all ways to spell it
  std::replace_if(
      name.begin(), name.end(),
      [](char c) {
        return !absl::ascii_isalnum(static_cast<unsigned char>(c)) && c != '-' && c != '.';
      },
      '_');
  constexpr size_t kLongestName = 200;  // of a folder, with room for working names
  name.erase(0, name.size() - std::min(name.size(), kLongestName));
  const std::string chosen = folder("XDG_CACHE_HOME");
  SharedCatalogOptions options{
      .store = url,
      .directory =
          StrCat(chosen.empty() ? StrCat(folder("HOME"), "/.cache") : chosen, "/varve/", name),
      .catalog = {.memory = MemoryMode::kOnDemand},
      .writes = how.writes,
      .begins_log = false,
      .makes_base_at_once = true};
  if (how.whole) {
    options.columnar_cache_bytes = 0;
  }
  return options;
}

// Commands of one user open a copy one after the other.
absl::StatusOr<std::unique_ptr<CatalogLock>> WaitForCopy(const std::string& directory) {
  const std::string door = StrCat(directory, ".opening");
  std::error_code ignored;
  std::filesystem::create_directories(door, ignored);
  while (true) {
    absl::StatusOr<std::unique_ptr<CatalogLock>> lock = CatalogLock::Acquire(door);
    if (!absl::IsUnavailable(lock.status())) {
      return lock;
    }
    absl::SleepFor(absl::Milliseconds(20));
  }
}

// A copy of what was at the same URL before, or of another service's bucket, is made anew.
template <typename Open>
auto OpenOrCopyAnew(const SharedCatalogOptions& options, const Open& open)
    -> decltype(open(options)) {
  const bool was_there = CheckIsCatalog(options.directory).ok();
  auto opened = open(options);
  if (!was_there || !absl::IsFailedPrecondition(opened.status())) {
    return opened;
  }
  VARVE_RETURN_IF_ERROR(RemoveCopy(options.directory));
  return open(options);
}

// A server gives signs of life for public alone.
absl::Status CheckNobodyServes(const std::string& url) {
  const std::optional<std::string> of_public = SharedCatalogSet::UrlOfPublic(url);
  return of_public.has_value() ? OpenStoreCopy(*of_public, {.writes = true}).status()
                               : absl::OkStatus();
}

// Who only reads lets go of the copy at once. So who keeps it is the writer, and it is up to date.
template <typename Open>
absl::Status BringUpToDate(const SharedCatalogOptions& options, const Open& open) {
  const bool is_kept = absl::IsUnavailable(CatalogLock::Acquire(options.directory).status());
  return is_kept ? absl::OkStatus() : OpenOrCopyAnew(options, open).status();
}

absl::StatusOr<std::unique_ptr<Catalog>> OpenToRead(const std::string& path) {
  return OpenCatalogDirectory(path, {.read_only = true});
}

}  // namespace

absl::StatusOr<std::unique_ptr<Catalog>> OpenCatalogDirectory(const std::string& path,
                                                              CatalogOptions options) {
  options.memory = MemoryMode::kOnDemand;
  options.columnar_file_system = ColumnarObjects::Of(path);
  return Catalog::Open(path, options);
}

absl::StatusOr<std::shared_ptr<Catalog>> OpenStoreCopy(const std::string& url,
                                                       const StoreCopyOptions& options) {
  VARVE_ASSIGN_OR_RETURN(const SharedCatalogOptions how, OptionsOfCopy(url, options));
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<CatalogLock> alone, WaitForCopy(how.directory));
  if (options.writes) {
    VARVE_RETURN_IF_ERROR(CheckNobodyServes(url));
    return OpenOrCopyAnew(how, SharedCatalog::OpenOnce);
  }
  VARVE_RETURN_IF_ERROR(BringUpToDate(how, SharedCatalog::OpenOnce));
  return OpenToRead(how.directory);
}

absl::StatusOr<std::shared_ptr<CatalogSet>> OpenStoreCopies(const std::string& url, bool writes) {
  VARVE_ASSIGN_OR_RETURN(const SharedCatalogOptions how, OptionsOfCopy(url, {.writes = writes}));
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<CatalogLock> alone, WaitForCopy(how.directory));
  if (writes) {
    VARVE_RETURN_IF_ERROR(CheckNobodyServes(url));
    VARVE_ASSIGN_OR_RETURN(std::shared_ptr<SharedCatalogSet> set,
                           OpenOrCopyAnew(how, SharedCatalogSet::Open));
    VARVE_RETURN_IF_ERROR(set->of_public().CheckIsWriter());
    return set;
  }
  VARVE_RETURN_IF_ERROR(BringUpToDate(how, SharedCatalogSet::Open));
  return OpenCatalogSet(how.directory, OpenToRead);
}

absl::StatusOr<std::shared_ptr<Catalog>> OpenStoreCopyAt(const std::string& url, uint64_t slot,
                                                         const StoreCopyOptions& options) {
  VARVE_ASSIGN_OR_RETURN(SharedCatalogOptions how, OptionsOfCopy(url, options));
  StrAppend(&how.directory, "-slot-", ::getpid());
  return SharedCatalog::OpenAt(how, slot);
}

absl::Status MakeCatalogAt(const std::string& place,
                           const std::function<absl::Status(const std::string& directory)>& make) {
  if (!IsStoreUrl(place)) {
    return make(place);
  }
  VARVE_ASSIGN_OR_RETURN(SharedCatalogOptions how, OptionsOfCopy(place, {.writes = true}));
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<CatalogLock> alone, WaitForCopy(how.directory));
  VARVE_ASSIGN_OR_RETURN(const bool exists, SharedCatalog::Exists(place));
  if (exists) {
    return absl::AlreadyExistsError(StrCat("there is a lake at ", place, " already"));
  }
  std::error_code ignored;
  std::filesystem::remove_all(how.directory, ignored);  // of one that was there before
  VARVE_RETURN_IF_ERROR(make(how.directory));
  how.begins_log = true;
  return SharedCatalog::OpenOnce(how).status();
}

}  // namespace varve
