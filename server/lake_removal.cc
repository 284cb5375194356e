#include "server/lake_removal.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "catalog/catalog_set.h"
#include "lake/retract/doubt_record.h"
#include "maintenance/job_folder.h"
#include "replication/columnar_objects.h"
#include "server/lake_source.h"
#include "server/replies.h"
#include "store/catalog_lock.h"
#include "store/row_store.h"
#include "store/whole_removal.h"
#include "tiers/columnar_set.h"

namespace varve {
namespace {

// A compaction may have to end first.
constexpr absl::Duration kCatalogClosesWithin = absl::Seconds(30);
constexpr absl::Duration kBetweenLockAttempts = absl::Milliseconds(2);

absl::Status RefuseRemoval(const std::filesystem::path& path, std::string_view reason) {
  return sql::MakeError(sql::sqlstate::kObjectNotInPrerequisiteState,
                        StrCat("cannot drop the database: ", path.string(), " ", reason),
                        "DROP DATABASE removes only the files of catalogs, never data files.");
}

bool IsPartOfCatalog(std::string_view name) {
  return name == kIdentityFile || name == CatalogLock::kFileName || name == kRowsDirectory ||
         name == kColumnarDirectory || name == kColumnarCacheDirectory ||
         name.starts_with(kDoubtRecordFile) || JobFolder::IsScratchName(name);
}

// Release 0.4 leaves it after an Iceberg load.
bool IsFormerScratch(const std::filesystem::path& path) {
  std::error_code error;
  return path.filename() == "iceberg" && std::filesystem::is_empty(path, error) && !error;
}

// A catalog gives up its lock last, so whoever gets it knows that the files are closed.
absl::StatusOr<std::unique_ptr<CatalogLock>> LockOnceClosed(const std::string& catalog) {
  const absl::Time deadline = SteadyNow() + kCatalogClosesWithin;
  while (true) {
    absl::StatusOr<std::unique_ptr<CatalogLock>> lock = CatalogLock::Acquire(catalog);
    if (!absl::IsUnavailable(lock.status())) return lock;
    if (SteadyNow() > deadline) {
      return sql::MakeError(protocol_state::kObjectInUse,
                            StrCat("the catalog ", catalog, " is still in use"), "Try again.");
    }
    absl::SleepFor(kBetweenLockAttempts);
  }
}

}  // namespace

bool IsBlankCatalog(const Catalog& catalog) {
  const ReadView view = catalog.Current();
  return std::ranges::all_of(view.relations().relations(),
                             [](const RelationRef& relation) { return relation->absent; });
}

absl::Status CheckHasOnlyCatalogs(const std::string& directory) {
  std::error_code error;
  if (std::filesystem::is_symlink(directory, error)) return RefuseRemoval(directory, "is a link");
  const bool has_schemas = std::filesystem::path(directory).filename() == kSchemasDirectory &&
                           !CheckIsCatalog(directory).ok();
  for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end;
       it.increment(error)) {
    const std::string name = it->path().filename();
    if (IsLeftByRemoval(name) || IsFormerScratch(it->path())) continue;
    // Of an interrupted download. What was set aside may have commits that are nowhere else.
    if (has_schemas && IsWorkingName(name) && name.find(".aside-") == std::string::npos) continue;
    if (has_schemas ? LakeSchema::OfFolder(name).has_value() : name == kSchemasDirectory) {
      VARVE_RETURN_IF_ERROR(CheckHasOnlyCatalogs(it->path()));
    } else if (has_schemas || !IsPartOfCatalog(name)) {
      return RefuseRemoval(it->path(), "is no part of its catalog");
    }
  }
  return error ? RefuseRemoval(directory, StrCat("cannot be listed: ", error.message()))
               : absl::OkStatus();
}

absl::Status RemoveCatalogs(const std::string& lakes, const std::string& name) {
  const std::string directory = StrCat(lakes, "/", name);
  std::vector<LakeSchema> schemas = SchemasIn(directory);
  schemas.emplace_back();
  std::vector<std::unique_ptr<CatalogLock>> locks;
  for (const LakeSchema& schema : schemas) {
    VARVE_ASSIGN_OR_RETURN(locks.emplace_back(), LockOnceClosed(schema.PathIn(directory)));
  }
  return RemoveWholeDirectory(directory);
}

}  // namespace varve
