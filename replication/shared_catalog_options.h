// How a catalog takes part in a shared log (shared_catalog.h).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "objects/object_store.h"

namespace varve {

class LogNews;

// How a catalog stood when this process closed it. From there it is opened again without a request
// to the store: to the protocol, a writer that goes on has only paused.
struct ClosedLog {
  std::string catalog;  // its uuid
  uint64_t slot = 0;
  uint64_t last = 0;  // as in LogPosition
  bool writes = false;
  uint64_t newest_base = 0;
  absl::Duration recovery_period;
  bool is_of_copied_store = false;  // as LogReplica has it
};
using ClosedLogs = std::map<std::string, ClosedLog>;  // by SharedCatalogOptions::store

struct SharedCatalogOptions {
  std::string store;      // URL (objects/object_store.h)
  std::string directory;  // of this process' catalog; made if need be
  CatalogOptions catalog;
  // Begins as the writer, unless another process gives signs of life; else as a follower.
  bool writes = false;
  // Of one that writes: a store without a log gets one, of the directory's catalog or a blank one.
  bool begins_log = true;
  // … even with a catalog that has followed another log, which may have a writer of its own.
  bool leaves_log = false;
  bool moves_with_public = false;  // the same, unless that log was this one, and has been deleted
  // false: whether it writes is decided elsewhere; it gives no signs of life, and heeds none.
  bool uses_signs = true;
  // It is told when to take over and when to look, and has no heartbeat. Requires `leader` and
  // `news`.
  bool is_led = false;
  std::string address;                     // where clients reach this process, for others to know
  absl::Duration poll = absl::Seconds(1);  // between looks for new entries
  absl::Duration heartbeat = absl::Seconds(5);  // between the writer's signs of life
  // A follower takes over when a sign of life of the writer is overdue for so long; infinite:
  // never.
  absl::Duration takes_over_after = absl::InfiniteDuration();
  // Commits are acknowledged before the store has them, and wait once the oldest has not got there
  // for so long. nullopt: they are acknowledged when the store has them.
  std::optional<absl::Duration> commit_lag;
  absl::Duration sends_at_end =
      absl::Seconds(10);  // what is not sent then, waits for the next start
  // How long a commit waits for a store that gives no clear answer.
  absl::Duration patience = absl::Seconds(30);
  // A new base is made after so many entries, and what it makes superfluous is removed.
  uint64_t entries_per_base = 1'000;
  std::optional<absl::Duration> log_retention;  // as SharedLogOptions::retention
  // One that is due is made before Open returns: of a writer that will not live to do it later.
  bool makes_base_at_once = false;
  // Columnar files that were made elsewhere stay in the store; so many bytes of what was read of
  // them are kept here. 0: they are copied whole, before anything is read.
  uint64_t columnar_cache_bytes = uint64_t{1} << 30;
  // For tests whose store loses, delays and repeats requests.
  std::function<absl::StatusOr<std::unique_ptr<ObjectStore>>(std::string_view url)> open_store =
      OpenObjectStore;
  // Whether a writer that has lost the store still presents itself as the primary. Null: it never
  // does, and no list of standbys is kept.
  std::function<bool()> is_failsafe_active = nullptr;
  // Whether it presents itself as a standby, though none of its commits has failed yet.
  std::function<bool()> has_stepped_down = [] { return false; };
  std::string leader = {};  // the name of the log beside this one that has the heartbeat
  std::shared_ptr<LogNews> news = nullptr;  // of the logs that are led; the leader exchanges them
  std::function<void()> on_entry = [] {};   // this process has added one
  // While it says no, a writer gives no heartbeat, and a follower does not take over by itself.
  std::function<bool()> can_commit = [] { return true; };
  ClosedLogs closed = {};
};

}  // namespace varve
