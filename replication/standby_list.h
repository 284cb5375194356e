// The addresses of the servers that follow a log, for a writer that loses the store and has to ask
// whether one of them has taken over (server/failsafe.h).
//
// The object "standbys" has a line "ADDRESS HOME" for each. A follower adds its own whenever that
// is missing, which also repairs lost updates. The writer deletes the object now and then, so that
// servers that are gone drop out.
//
// Thread-safety: addresses() from any thread, the rest from one at a time.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "base/periodic_task.h"
#include "objects/object_store.h"

namespace varve {

class StandbyList {
 public:
  // `home` is of HomeOf: two servers may state the same address. `period` is the time between two
  // requests of a server.
  StandbyList(const std::string& address, const std::string& home, absl::Duration period);

  // As a follower. Does nothing until it is due.
  absl::Status Announce(ObjectStore& store);
  // As the writer. Does nothing until it is due.
  absl::Status Refresh(ObjectStore& store);

  // Of the other servers that Refresh has found lately.
  std::vector<std::string> addresses() const;

 private:
  bool TakeTurn();

  const std::string own_line_;
  const absl::Duration period_;
  absl::Time next_turn_ = absl::InfinitePast();
  int refreshes_ = 0;

  mutable Mutex mutex_;
  // The number of the last refresh that found each. No time, since none may pass in an outage.
  std::map<std::string, int> last_found_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
