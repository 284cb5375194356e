#include "tools/store_copy.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <regex>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "objects/object_store.h"
#include "objects/s3_signature.h"
#include "replication/columnar_objects.h"
#include "replication/log_replica.h"
#include "replication/set_aside.h"
#include "replication/shared_catalog.h"
#include "replication/shared_catalog_set.h"
#include "store/catalog_lock.h"
#include "store/row_store.h"
#include "tools/exit_codes.h"

namespace varve {
namespace {

// One for all ways to spell the URL, and another for each URL.
absl::StatusOr<std::string> NameOfCopy(const std::string& url) {
  constexpr size_t kLongestName = 160;  // of a folder, with room for working names
  constexpr size_t kHashDigits = 12;
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> store, OpenObjectStore(url));
  std::string name = store->url();
  std::replace_if(
      name.begin(), name.end(),
      [](char c) {
        return !absl::ascii_isalnum(static_cast<unsigned char>(c)) && c != '-' && c != '.';
      },
      '_');
  name.erase(0, name.size() - std::min(name.size(), kLongestName));
  return StrCat(name, "-", Sha256Hex(store->url()).substr(0, kHashDigits));
}

absl::StatusOr<SharedCatalogOptions> OptionsOfCopy(const std::string& url,
                                                   const StoreCopyOptions& how) {
  const auto folder = [](const char* variable) -> std::string {
    const char* const value = std::getenv(variable);  // NOLINT(concurrency-mt-unsafe): never set
    return value == nullptr ? "" : value;
  };
  const absl::StatusOr<std::string> name = NameOfCopy(url);
  VARVE_RETURN_IF_ERROR(AsRefusal(AsUsageError(name.status())));
  const std::string chosen = folder("XDG_CACHE_HOME");
  SharedCatalogOptions options{
      .store = url,
      .directory =
          StrCat(chosen.empty() ? StrCat(folder("HOME"), "/.cache") : chosen, "/varve/", *name),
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

// A server would not find a metadata schema at the path that it has in a directory.
absl::Status CheckIsNoSchemaFolder(const std::string& url) {
  static const std::regex folder(StrCat("(.+)/", kSchemasDirectory, "/[0-9]+\\.[^/]+/*"));
  std::smatch parts;
  if (SharedCatalogSet::UrlOfPublic(url).has_value() || !std::regex_match(url, parts, folder)) {
    return absl::OkStatus();
  }
  return UsageError(StrCat("in a store, a metadata schema is at ", parts.str(1), "/",
                           kSchemasDirectory, "/NAME-UUID; the restore of its lake to ",
                           parts.str(1), " prints that URL"));
}

// Returns where the copy is. One that a command keeps for writing may be behind the store, in other
// schemas or after a takeover: beside it readers have a second one, which they let go of at once.
template <typename Open>
absl::StatusOr<std::string> BringUpToDate(SharedCatalogOptions options, const Open& open) {
  if (absl::IsUnavailable(CatalogLock::Acquire(options.directory).status())) {
    options.directory += "-beside";
  }
  VARVE_RETURN_IF_ERROR(OpenOrCopyAnew(options, open).status());
  return options.directory;
}

absl::StatusOr<std::unique_ptr<Catalog>> OpenToRead(const std::string& path) {
  return OpenCatalogDirectory(path, {.read_only = true});
}

absl::Status UploadWithSchemas(const SharedCatalogOptions& options) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<SharedCatalogSet> set,
                         SharedCatalogSet::Open(options));
  VARVE_RETURN_IF_ERROR(set->OpenSchemas());
  VARVE_ASSIGN_OR_RETURN(const auto others,
                         OtherSchemasAt(*set->members()->front().catalog, options.store));
  for (const SchemaPlace& other : others) {
    std::fputs(StrCat("another schema is at --catalog=", other.place, "\n").c_str(), stderr);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckIsNoUrl(std::string_view path) {
  const size_t colon = path.find(":/");
  return colon != std::string_view::npos && colon + 1 == path.find('/')
             ? UsageError(StrCat("'", path,
                                 "' is not a local path; a catalog can also be at "
                                 "s3://BUCKET/PREFIX or file:DIRECTORY"))
             : absl::OkStatus();
}

LakeSchema SchemaOfDirectory(const std::string& directory) {
  const std::filesystem::path path = (std::filesystem::path(directory) / "").parent_path();
  if (path.parent_path().filename() != kSchemasDirectory) return {};
  return LakeSchema::OfFolder(path.filename().string()).value_or(LakeSchema());
}

absl::StatusOr<std::vector<SchemaPlace>> OtherSchemasAt(const Catalog& of_public,
                                                        const std::string& place) {
  std::vector<SchemaPlace> others;
  if (!IsStoreUrl(place)) {
    for (const LakeSchema& schema : SchemasIn(place))
      others.push_back({schema, schema.PathIn(place)});
    return others;
  }
  VARVE_ASSIGN_OR_RETURN(const auto schemas, SharedCatalogSet::OtherSchemas(of_public));
  VARVE_ASSIGN_OR_RETURN(const auto urls, SharedCatalogSet::UrlsOfOthers(of_public, place));
  for (size_t i = 0; i < schemas.size(); ++i) others.push_back({schemas[i], urls.at(i)});
  return others;
}

absl::Status PrintOtherSchemas(const Catalog& catalog, const std::string& place) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<SchemaPlace> others, OtherSchemasAt(catalog, place));
  for (const SchemaPlace& other : others) {
    std::fputs(StrCat("another schema is a lake of its own, and not included: --catalog=",
                      other.place, "\n")
                   .c_str(),
               stderr);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Catalog>> OpenCatalogDirectory(const std::string& path,
                                                              CatalogOptions options) {
  options.memory = MemoryMode::kOnDemand;
  options.columnar_file_system = ColumnarObjects::Of(path);
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<Catalog> catalog, Catalog::Open(path, options));
  if (!options.read_only) VARVE_RETURN_IF_ERROR(CheckFollowsNoLog(*catalog));
  return catalog;
}

absl::StatusOr<std::shared_ptr<Catalog>> OpenStoreCopy(const std::string& url,
                                                       const StoreCopyOptions& options) {
  VARVE_ASSIGN_OR_RETURN(const SharedCatalogOptions how, OptionsOfCopy(url, options));
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<CatalogLock> alone, WaitForCopy(how.directory));
  if (options.writes) {
    VARVE_RETURN_IF_ERROR(CheckNobodyServes(url));
    return OpenOrCopyAnew(how, SharedCatalog::OpenOnce);
  }
  VARVE_ASSIGN_OR_RETURN(const std::string directory, BringUpToDate(how, SharedCatalog::OpenOnce));
  return OpenToRead(directory);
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
  VARVE_ASSIGN_OR_RETURN(const std::string directory, BringUpToDate(how, SharedCatalogSet::Open));
  return OpenCatalogSet(directory, OpenToRead);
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
    VARVE_RETURN_IF_ERROR(CheckIsNoUrl(place));
    return make(place);
  }
  VARVE_RETURN_IF_ERROR(CheckIsNoSchemaFolder(place));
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
  how.leaves_log = true;
  if (!SchemasIn(how.directory).empty()) return UploadWithSchemas(how);
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, SharedCatalog::OpenOnce(how));
  return PrintOtherSchemas(*catalog, place);
}

}  // namespace varve
