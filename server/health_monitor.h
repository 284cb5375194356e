// The one health state of a server's lakes. Probes, metrics, varve.health, doctor, the page and the
// log all show it (docs/monitoring.md).
//
// Twice a second it asks the places that keep a failure: each row store and its disk, the
// background jobs, and replication. A failed read is kept nowhere, so sessions report it here, and
// it stands until the files pass a check of their checksums.
//
// Thread-safety: any thread. Ownership: the sources outlive it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "base/periodic_task.h"
#include "catalog/catalog.h"
#include "lake/inspect/health.h"
#include "replication/shared_catalog.h"
#include "server/faults.h"

namespace varve {

class HealthMonitor {
 public:
  using Catalogs = std::vector<std::shared_ptr<Catalog>>;  // one for each metadata schema
  struct Lakes {
    std::map<std::string, Catalogs> open;
    std::map<std::string, LakeFaults> closed;  // with the faults of an attempt to open them
  };
  struct Sources {
    std::function<Lakes()> lakes;
    // Of the logs on which a lake depends, so that no lake's users learn of another; nullopt
    // without a store.
    std::function<std::optional<SharedCatalog::Status>(const std::string& lake)> replication;
    // Has one lake opened again; a damaged one, from its log. false: that cannot be done.
    std::function<bool(const std::string& lake, bool is_damaged)> reopen;
  };
  // The state is valid when it returns.
  explicit HealthMonitor(Sources sources);

  // For a server that no longer follows its logs, whose silence is then no fault.
  void StopLooking() { looks_.Stop(); }

  // A read of the lake has failed with DataLoss. Its catalogs are at `paths`.
  void ReportDamage(const std::string& lake, std::vector<std::string> paths,
                    const absl::Status& error);

  ServerHealth health() const;
  // The same for one open lake, as varve.health, doctor and the page list it.
  std::vector<HealthCheck> FindingsOn(const std::string& lake);
  // Why all catalogs should be opened again, which would clear a fault; nullopt: they should not.
  std::optional<std::string> reason_to_reopen() const;

 private:
  struct Damage {
    std::vector<std::string> paths;
    std::string cause;
    bool is_confirmed = false;
    absl::Time next_check = absl::InfinitePast();  // by SteadyNow
  };

  void Look();
  void CheckCatalog(const std::string& lake, const Catalog& catalog, LakeFaults* faults);
  void CheckDamage();
  // Returns whether the other lakes stay open.
  bool AskToReopen(const std::string& lake, std::string reason);

  const Sources sources_;
  const absl::Time started_ = SteadyNow();

  Mutex look_mutex_ ABSL_ACQUIRED_BEFORE(mutex_);
  mutable Mutex mutex_;
  ServerHealth health_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, std::vector<HealthCheck>> findings_ ABSL_GUARDED_BY(mutex_);  // by lake
  std::map<std::string, Damage> damage_ ABSL_GUARDED_BY(mutex_);                      // by lake
  std::optional<std::string> reason_to_reopen_ ABSL_GUARDED_BY(mutex_);

  PeriodicTask looks_;
  PeriodicTask damage_checks_;  // apart, because they read whole catalogs
};

// "lake sales: disk_full: CAUSE; remedy: REMEDY"
std::string DescribeFault(const std::string& lake, Fault fault, const std::string& cause);

}  // namespace varve
