// What a server does for its catalogs while it runs: flushes and compacts them, and keeps
// retention.
//
// Thread-safety: any thread. Ownership: owns its threads; keeps the catalogs open.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "absl/time/time.h"
#include "catalog/catalog.h"

namespace varve {

class TierMaintenance;

struct UpkeepOptions {
  // Which snapshots to keep; neither: all. See GcRequest.
  std::optional<uint64_t> keep_last;
  std::optional<absl::Duration> older_than;
};

class Upkeep {
 public:
  // `catalogs` is asked now and then which there are.
  Upkeep(UpkeepOptions options, std::function<std::vector<std::shared_ptr<Catalog>>()> catalogs);
  ~Upkeep();
  Upkeep(const Upkeep&) = delete;
  Upkeep& operator=(const Upkeep&) = delete;

  // Asks which catalogs there are as soon as it can.
  void Wake();

 private:
  struct Kept {
    std::unique_ptr<TierMaintenance> tiers;  // holds the catalog
    absl::Time refs_due = absl::InfinitePast();
    absl::Time excision_due = absl::InfinitePast();
    absl::Time drops_due = absl::InfinitePast();
    absl::Time pruning_due = absl::InfinitePast();
    absl::Time retention_due = absl::InfinitePast();
  };
  void Run();
  // Begins to keep catalogs that are new, and lets go of those that are gone.
  void TakeIn();
  absl::Status ApplyRetention(Catalog* catalog);
  bool IsStopped();

  const UpkeepOptions options_;
  const std::function<std::vector<std::shared_ptr<Catalog>>()> catalogs_;
  std::vector<Kept> kept_;  // of the thread alone
  std::mutex mutex_;
  std::condition_variable wake_;
  bool stopped_ = false;
  bool is_woken_ = false;
  std::thread thread_;
};

}  // namespace varve
