// Gives each of a server's catalogs the thread that flushes and compacts its tiers.
//
// Thread-safety: any thread. Ownership: owns those threads and its own; keeps the catalogs open.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/periodic_task.h"
#include "catalog/catalog.h"

namespace varve {

class TierKeeper {
 public:
  // `catalogs` is asked now and then which there are.
  explicit TierKeeper(std::function<std::vector<std::shared_ptr<Catalog>>()> catalogs);
  ~TierKeeper();
  TierKeeper(const TierKeeper&) = delete;
  TierKeeper& operator=(const TierKeeper&) = delete;

  // Asks as soon as it can.
  void Wake() { task_.Wake(); }

 private:
  // Begins to keep catalogs that are new, and lets go of those that are gone.
  void TakeIn();

  const std::function<std::vector<std::shared_ptr<Catalog>>()> catalogs_;
  std::vector<std::unique_ptr<TierMaintenance>> kept_;  // of the task's thread alone
  PeriodicTask task_;
};

}  // namespace varve
