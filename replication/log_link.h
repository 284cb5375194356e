// What ties a catalog's directory to a log: the store, the protocol, and the replica between them.
//
// Thread-safety: `mutex` is held for all that SharedLog and LogReplica let one thread do at a time.
// Ownership: shared by a CatalogCopy and the commit logs of its catalogs. Private to replication/.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>

#include "objects/counted_store.h"
#include "replication/columnar_objects.h"
#include "replication/log_replica.h"
#include "replication/log_retention.h"
#include "replication/shared_catalog_options.h"
#include "replication/shared_log.h"
#include "replication/watched_store.h"

namespace varve {

struct LogLink {
  LogLink(std::unique_ptr<WatchedStore> to, const SharedCatalogOptions& options)
      : watched(*to),
        store(std::make_shared<CountedStore>(std::move(to))),
        objects(options.columnar_cache_bytes == 0
                    ? nullptr
                    : std::make_shared<ColumnarObjects>(
                          store, ColumnarCacheOf(options.directory, options.columnar_cache_bytes))),
        replica(store.get(), options.directory, objects),
        recovery_seconds(
            absl::ToInt64Seconds(options.log_retention.value_or(kDefaultLogRetention))) {}

  const WatchedStore& watched;  // within `store`
  const std::shared_ptr<CountedStore> store;
  const std::shared_ptr<ColumnarObjects> objects;  // null: columnar files are copied whole
  std::mutex mutex;
  LogReplica replica;
  std::optional<SharedLog> log;  // made anew while the directory is opened, and never after
  std::atomic<int64_t> recovery_seconds;  // without an option, the log's own from a takeover on
  std::atomic<bool> gives_up = false;     // on a store that does not answer
  // Told when a time of writing ends; it should only pass that on. Set before anybody commits.
  std::function<void()> on_end = [] {};
};

}  // namespace varve
