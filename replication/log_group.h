// Keeps several shared logs in the role of a leading one: the schemas of a database
// (shared_catalog_set.h), or the databases of a server (server/shared_lakes.h).
//
// No transaction changes two logs, so they need no common order, and each fences its writers by
// itself. Whoever writes the leader takes over all members. The owner knows which members there
// are.
//
// Thread-safety: any thread, after Start. Ownership: owns its thread; borrows the leader.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "base/periodic_task.h"

namespace varve {

// A shared log, or a group of them.
class ReplicatedLog {
 public:
  virtual ~ReplicatedLog() = default;

  virtual bool is_writer() const = 0;
  // Looks for new entries now; the writer, for a successor.
  virtual absl::Status CatchUp() = 0;
  // Waits for clients of the writer to finish a flush (flush_cleanup.h).
  virtual absl::Status AwaitFlushCleanup() = 0;
  // Becomes the writer, whoever was it.
  virtual absl::Status TakeOver() = 0;
  // Stops following and writing for good. Returns whether the store has all its commits. If so, and
  // with `hands_over`, a standby takes over at once. Calls after the first change nothing.
  virtual bool Resign(bool hands_over) = 0;
};

class LogGroup {
 public:
  using Members = std::vector<std::shared_ptr<ReplicatedLog>>;
  // Align calls the last three in this order, with change_mutex() held.
  struct Owner {
    std::function<Members()> members;
    // Whether the leader is written here.
    std::function<bool()> find_role;
    // Opens and closes members, as the leader lists them.
    std::function<absl::Status(bool writes)> update_members;
    std::function<absl::Status(bool writes)> finish;
  };

  // Before anything but Wake.
  void Configure(ReplicatedLog* leader, Owner owner);
  // Runs `work`, which should call Align, every `period` and when it is woken.
  void Start(std::string doing, absl::Duration period, std::function<absl::Status()> work);
  void Wake() { aligning_.Wake(); }

  // Whether it has found the leader written here, and has tried to take over all members.
  bool leads() const { return leads_; }
  // Returns whether it led.
  bool StopLeading() { return leads_.exchange(false); }
  // Held while members or roles change. Taken before any lock of a member.
  Mutex* change_mutex() ABSL_LOCK_RETURNED(change_mutex_) { return &change_mutex_; }

  // Brings members and their roles in line with the leader. A failing one holds up no other.
  absl::Status Align() ABSL_LOCKS_EXCLUDED(change_mutex_);
  // As those of ReplicatedLog, for the leader and all members.
  absl::Status AwaitFlushCleanup();
  absl::Status TakeOver();
  bool Resign(bool hands_over);
  // Also for a log that is about to become a member.
  absl::Status AlignRole(ReplicatedLog* member, bool writes);

 private:
  ReplicatedLog* leader_ = nullptr;
  Owner owner_;
  std::atomic<bool> leads_ = false;
  Mutex change_mutex_;
  PeriodicTask aligning_;
};

// Calls `work` for 0 to `count` - 1 at once. A failure holds up no other call. Returns the first.
absl::Status RunAllAtOnce(size_t count, const std::function<absl::Status(size_t)>& work);

}  // namespace varve
