// Gives each of a server's catalogs the task that flushes and compacts its tiers.
//
// Thread-safety: any thread. Ownership: keeps the catalogs open.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "base/periodic_task.h"
#include "catalog/catalog.h"

namespace varve {

class TierKeeper {
 public:
  // `catalogs` is asked now and then which there are. Those with large MemRowSets get equal parts
  // of `memory_bytes`.
  explicit TierKeeper(std::function<std::vector<std::shared_ptr<Catalog>>()> catalogs,
                      uint64_t memory_bytes = uint64_t{256} << 20);
  ~TierKeeper();
  TierKeeper(const TierKeeper&) = delete;
  TierKeeper& operator=(const TierKeeper&) = delete;

  // Asks as soon as it can.
  void Wake() { task_.Wake(); }

 private:
  // Begins to keep catalogs that are new, and lets go of those that are gone.
  void TakeIn();
  void ShareMemory(uint64_t bytes) const;

  const std::function<std::vector<std::shared_ptr<Catalog>>()> catalogs_;
  std::vector<std::unique_ptr<TierMaintenance>> kept_;  // of the task's thread alone
  PeriodicTask task_;
};

}  // namespace varve
