// What the server that has a catalog open finds of the lake's health (server/health_monitor.h),
// for those who have only the catalog: varve.health, and through it doctor and the page.
//
// Thread-safety: any thread. Ownership: of the catalog (Catalog::listener).
#pragma once

#include <utility>
#include <vector>

#include "base/mutex.h"
#include "catalog/commit_listener.h"
#include "lake/inspect/health.h"

namespace varve {

class ServerFindings : public CommitListener {
 public:
  void Set(std::vector<HealthCheck> checks) {
    const MutexLock lock(&mutex_);
    checks_ = std::move(checks);
  }
  // Empty without a server.
  std::vector<HealthCheck> Get() const {
    const MutexLock lock(&mutex_);
    return checks_;
  }

 private:
  mutable Mutex mutex_;
  std::vector<HealthCheck> checks_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
