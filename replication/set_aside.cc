#include "replication/set_aside.h"

#include <algorithm>
#include <filesystem>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_set.h"
#include "catalog/catalog_state.h"
#include "catalog/lineage.h"
#include "replication/log_replica.h"
#include "replication/waiting_commits.h"
#include "store/store_format.h"
#include "store/whole_removal.h"

namespace varve {
namespace {

constexpr std::string_view kAside = ".aside-";

}  // namespace

absl::StatusOr<std::string> SetAside(const std::string& directory) {
  std::string aside = StrCat(directory, kAside,
                             absl::FormatTime("%Y%m%dT%H%M%E3S", absl::Now(), absl::UTCTimeZone()));
  std::error_code error;
  std::filesystem::rename(directory, aside, error);
  if (error) {
    return absl::UnavailableError(
        StrCat("renaming ", directory, " to ", aside, ": ", error.message()));
  }
  return aside;
}

absl::Status RemoveCopy(const std::string& directory) {
  return RemoveWholeDirectory(directory);
}

absl::Status SettleAside(const std::string& aside, const Catalog& followed) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<RowStore> row_store,
                         RowStore::Open(aside, {.read_only = true}));
  VARVE_ASSIGN_OR_RETURN(const LostCommits lost,
                         FindLostCommits(*row_store, *followed.LatestState()->store));
  if (lost.commits == 0) {
    std::error_code ignored;
    std::filesystem::remove_all(aside, ignored);
    return absl::OkStatus();
  }
  LogWarning(StrCat(lost.commits,
                    " commits were acknowledged here and are not in the lake, since another "
                    "server took over before the store had them. They are kept in ",
                    aside, ": 'varve changes --catalog=", aside, " --from=", lost.after_csn,
                    "' shows them; remove the directory when nobody needs them"));
  return absl::OkStatus();
}

absl::StatusOr<CopyState> ReadCopyState(const std::string& directory) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<RowStore> rows,
                         RowStore::Open(directory, {.read_only = true}));
  VARVE_ASSIGN_OR_RETURN(const auto own_uuid, TakeSnapshot(rows).GetDefault(kUuidKey));
  VARVE_ASSIGN_OR_RETURN(const uint64_t reached, SlotReachedBy(rows));
  VARVE_ASSIGN_OR_RETURN(std::string log, LogFollowedBy(rows));
  VARVE_ASSIGN_OR_RETURN(const bool is_restored, IsFreshCopy(rows));
  return CopyState{.uuid = own_uuid.value_or(""),
                   .slot = reached,
                   .log = std::move(log),
                   .is_restored = is_restored};
}

std::vector<std::string> FindSetAside(const std::string& directory) {
  std::filesystem::path path = std::filesystem::absolute(directory);
  path = path.has_filename() ? path : path.parent_path();
  const std::string begin = StrCat(path.filename().string(), kAside);
  std::vector<std::string> found;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(path.parent_path(), error)) {
    if (entry.path().filename().string().starts_with(begin)) {
      found.push_back(entry.path().string());
    }
  }
  for (const auto& entry : std::filesystem::directory_iterator(path / kSchemasDirectory, error)) {
    if (entry.path().filename().string().find(kAside) != std::string::npos) {
      found.push_back(entry.path().string());
    }
  }
  std::sort(found.begin(), found.end());
  return found;
}

}  // namespace varve
