// Which lakes a store has, and has had. It is kept in the catalog of the users, whose log so orders
// creations and drops.
//
// Thread-safety: any thread. Ownership: borrows the users' set.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "replication/log.pb.h"
#include "replication/shared_catalog_set.h"

namespace varve {

class Commit;

// Whether a catalog that stands at this slot is a copy of the dropped lake, or of an earlier one.
bool IsCopyOfDropped(const proto::DroppedLake& dropped, const std::string& uuid, uint64_t slot);

class LakeList {
 public:
  struct Names {
    std::set<std::string> live;
    std::set<std::string> dropping;  // they are gone, and their logs are still to be ended
  };

  explicit LakeList(const SharedCatalogSet* users) : users_(*users) {}

  // The same pointer until the users' catalog changes.
  absl::StatusOr<std::shared_ptr<const Names>> Read() const;
  // The last lake of this name that was dropped.
  absl::StatusOr<std::optional<proto::DroppedLake>> FindDropped(const std::string& name) const;

  // --- Of the writer ---

  absl::Status Add(const std::string& name);
  // For a lake of which nothing is left.
  absl::Status Forget(const std::string& name);
  absl::Status Drop(const std::string& name, proto::DroppedLake dropped);
  // Calls `end_logs` once the store has the drop, if the lake is among those that are dropping.
  absl::Status FinishDrop(const std::string& name,
                          const std::function<absl::Status(const proto::DroppedLake&)>& end_logs);

 private:
  absl::Status Edit(const std::function<void(Names*, Commit*)>& edit);

  const SharedCatalogSet& users_;
  Mutex drop_mutex_ ABSL_ACQUIRED_BEFORE(edit_mutex_);
  Mutex edit_mutex_ ABSL_ACQUIRED_BEFORE(mutex_);
  mutable Mutex mutex_;
  mutable std::weak_ptr<const CatalogState> read_from_ ABSL_GUARDED_BY(mutex_);
  mutable std::shared_ptr<const Names> names_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
