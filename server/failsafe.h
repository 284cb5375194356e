// Keeps reads going for clients that ask for the primary while the object store is down.
//
// A writer that cannot reach the store does not know whether another server has taken over. If it
// presented itself as a standby, clients with target_session_attrs=read-write would find no server
// at all. So it asks each standby, and stays the primary while each says that it does not write or
// is not running.
// Its commits fail either way: this decides only where clients connect.
//
// Thread-safety: any thread. Ownership: owns its thread.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/periodic_task.h"
#include "replication/shared_catalog.h"

namespace varve {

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
  // It lacks the store, and another server may have taken over.
  bool is_in_doubt() const { return is_in_doubt_; }
  // The addresses of those that answered the last request.
  std::vector<std::string> running_standbys() const;

 private:
  void Check(const Sources& sources);
  // Returns the first that may have taken over.
  std::optional<std::string> AskStandbys(const std::vector<std::string>& addresses);

  std::atomic<bool> is_active_ = false;
  std::atomic<bool> is_in_doubt_ = false;
  absl::Time last_asked_ = absl::InfinitePast();  // of the thread alone
  // Of the thread alone. A refused connection means something only where an address has worked.
  std::set<std::string> known_standbys_;
  mutable Mutex mutex_;
  std::vector<std::string> running_ ABSL_GUARDED_BY(mutex_);
  PeriodicTask checks_;
};

}  // namespace varve
