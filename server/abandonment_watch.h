// Retracts the commits that clients abandoned when the last writer of a catalog went away
// (lake/retract/abandoned_commits.h).
//
// They are among the last ones before this server began to write, be it by a takeover or a restart.
// A client deletes its files when it gives up its connection: at once if the writer's process died,
// after hours if its machine did and the client waits for TCP's keepalive. So those commits are
// looked at again and again, after pauses that double.
//
// Thread-safety: any thread. Ownership: owns its thread; holds catalogs only while it looks.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "objects/file_probe.h"
#include "replication/periodic_task.h"

namespace varve {

class AbandonmentWatch {
 public:
  // `catalogs` is asked now and then which there are, those that follow included.
  explicit AbandonmentWatch(std::function<std::vector<std::shared_ptr<Catalog>>()> catalogs);
  ~AbandonmentWatch() { is_stopped_ = true; }
  AbandonmentWatch(const AbandonmentWatch&) = delete;
  AbandonmentWatch& operator=(const AbandonmentWatch&) = delete;

 private:
  // The other writer's last snapshot lies between the two.
  struct Watched {
    SnapshotId followed = 0;  // the last one when it was last seen to follow, or first seen
    std::optional<SnapshotId> leads_from;         // … when it was first seen to write
    absl::Time next_look = absl::InfinitePast();  // by SteadyNow
    absl::Duration pause = absl::Seconds(1);
  };
  absl::Status Run(const std::vector<std::shared_ptr<Catalog>>& catalogs);
  absl::Status Look(Catalog* catalog, const Watched& watched);

  std::map<std::weak_ptr<Catalog>, Watched, std::owner_less<>> watched_;
  FileProbe files_;
  std::atomic<bool> is_stopped_ = false;
  PeriodicTask task_;  // ends first
};

}  // namespace varve
