#include "store/open_stores.h"

#include <cassert>
#include <filesystem>
#include <set>

#include "base/mutex.h"
#include "store/row_store.h"

namespace varve {
namespace {

struct OpenStores {
  static OpenStores& OfProcess() {
    static OpenStores& stores = *new OpenStores();
    return stores;
  }

  Mutex mutex;
  std::multiset<std::filesystem::path> paths ABSL_GUARDED_BY(mutex);
};

std::filesystem::path KeyOfStore(const std::string& path) {
  return (std::filesystem::path(path) / kRowsDirectory).lexically_normal();
}

}  // namespace

std::shared_ptr<RowStore> TrackOpenStore(std::unique_ptr<RowStore> store, const std::string& path) {
  assert(store != nullptr);
  OpenStores& open = OpenStores::OfProcess();
  const auto entry = [&] {
    const MutexLock lock(&open.mutex);
    return open.paths.insert(KeyOfStore(path));
  }();
  const auto close = [&open, entry](RowStore* closing) {
    delete closing;
    const MutexLock lock(&open.mutex);
    open.paths.erase(entry);
  };
  return {store.release(), close};
}

bool IsStoreOpen(const std::string& path) {
  OpenStores& open = OpenStores::OfProcess();
  const MutexLock lock(&open.mutex);
  return open.paths.contains(KeyOfStore(path));
}

}  // namespace varve
