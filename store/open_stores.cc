#include "store/open_stores.h"

#include <sys/stat.h>

#include <algorithm>
#include <cassert>
#include <filesystem>
#include <map>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/strings.h"
#include "store/row_store.h"

namespace varve {
namespace {

// Of the row store's folder. RocksDB keeps that open, so no other folder gets the same.
using FolderId = std::pair<dev_t, ino_t>;

FolderId IdOfFolder(const std::filesystem::path& folder) {
  struct stat facts {};
  return ::stat(folder.c_str(), &facts) == 0 ? FolderId(facts.st_dev, facts.st_ino) : FolderId();
}

struct OpenStores {
  static OpenStores& OfProcess() {
    static OpenStores& stores = *new OpenStores();
    return stores;
  }

  std::vector<FolderId> IdsAt(const std::filesystem::path& key) {
    const MutexLock lock(&mutex);
    std::vector<FolderId> ids;
    for (auto [it, end] = paths.equal_range(key); it != end; ++it) ids.push_back(it->second);
    return ids;
  }

  Mutex mutex;
  std::multimap<std::filesystem::path, FolderId> paths ABSL_GUARDED_BY(mutex);
};

std::filesystem::path KeyOfStore(const std::string& path) {
  return (std::filesystem::path(path) / kRowsDirectory).lexically_normal();
}

}  // namespace

std::shared_ptr<RowStore> TrackOpenStore(std::unique_ptr<RowStore> store, const std::string& path) {
  assert(store != nullptr);
  OpenStores& open = OpenStores::OfProcess();
  const FolderId id = IdOfFolder(std::filesystem::path(path) / kRowsDirectory);
  const auto entry = [&] {
    const MutexLock lock(&open.mutex);
    return open.paths.emplace(KeyOfStore(path), id);
  }();
  const auto close = [&open, entry](RowStore* closing) {
    delete closing;
    const MutexLock lock(&open.mutex);
    open.paths.erase(entry);
  };
  return {store.release(), close};
}

bool IsStoreOpen(const std::string& path) {
  return !OpenStores::OfProcess().IdsAt(KeyOfStore(path)).empty();
}

absl::Status CheckStoreIsInPlace(const std::string& path) {
  for (std::filesystem::path above = path; above.has_relative_path(); above = above.parent_path()) {
    const std::vector<FolderId> open = OpenStores::OfProcess().IdsAt(KeyOfStore(above));
    if (open.empty()) continue;
    if (std::ranges::count(open, IdOfFolder(above / kRowsDirectory)) > 0) break;
    return absl::FailedPreconditionError(
        StrCat("the directory ", above.string(),
               " was moved, removed or replaced while the catalog was open; restart the server"));
  }
  return absl::OkStatus();
}

}  // namespace varve
