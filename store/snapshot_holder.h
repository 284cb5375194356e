// The deleter of StoreSnapshot::snapshot, which holds what all copies of a snapshot share.
#pragma once

#include <functional>
#include <memory>

#include "base/mutex.h"
#include "store/row_store.h"

namespace varve {

class IteratorPool;

struct SnapshotHolder {
  struct PoolSlot {
    Mutex mutex;
    std::weak_ptr<IteratorPool> pool ABSL_GUARDED_BY(mutex);
  };

  void operator()(const rocksdb::Snapshot* snapshot) const { release(snapshot); }

  const RowStore* store = nullptr;
  std::function<void(const rocksdb::Snapshot*)> release;
  std::shared_ptr<PoolSlot> slot = std::make_shared<PoolSlot>();
};

}  // namespace varve
