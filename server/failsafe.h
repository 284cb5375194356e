// Keeps reads going for clients that ask for the primary while the object store is down.
//
// A writer that cannot reach the store does not know whether another server has taken over. If it
// presented itself as a standby, clients with target_session_attrs=read-write would find no server
// at all. So it asks each standby, and stays the primary while all say that they do not write.
// Its commits fail either way: this decides only where clients connect.
//
// Thread-safety: any thread. Ownership: owns its thread.
#pragma once

#include <atomic>
#include <functional>
#include <string>

#include "replication/periodic_task.h"
#include "replication/shared_catalog.h"

namespace varve {

// Sends kRoleRequest (login.h) to "HOST:PORT". False also without a clear answer within `timeout`.
bool ConfirmsStandbyRole(const std::string& address, absl::Duration timeout);

class Failsafe {
 public:
  struct Sources {
    std::function<SharedCatalog::Status()> status;
    std::function<bool()> is_last_writer;
    // Called when it ends while the store is still unreachable, or another server has taken over.
    std::function<void()> on_stepping_down;
  };
  void Start(Sources sources);
  void Stop() { checks_.Stop(); }

  bool is_active() const { return is_active_; }

 private:
  void Check(const Sources& sources);

  std::atomic<bool> is_active_ = false;
  PeriodicTask checks_;
};

}  // namespace varve
