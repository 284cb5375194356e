// Keeps open the lakes of a folder that are in use, and closes the others.
//
//   in use    a client holds it
//   recent    a client has left it, or its log has grown, less than `close_after` ago
//   visited   open only for its jobs (job_schedules.h), or to catch up with its log
//   closed    it has no thread and no descriptor; its metrics and health stay (closed_lake.h)
//
// Only so many lakes are recent or visited at a time. One that cannot be opened is a fault of its
// own, and is tried again.
//
// Thread-safety: any thread. Ownership: borrows the source.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/monitor.h"
#include "base/periodic_task.h"
#include "server/closed_lake.h"
#include "server/faults.h"
#include "server/lake_source.h"

namespace varve {

class LakePool {
 public:
  // Called without a lock of the pool.
  struct Hooks {
    // Before anybody else gets the database, and once more when open() has it.
    std::function<void(const std::string& name, sql::Database* database)> opened;
    // open() no longer has it: whoever keeps its catalogs lets go of them.
    std::function<void(const std::string& name)> closing;
    std::function<void(const std::string& name)> end_sessions;
  };
  using Check = absl::FunctionRef<absl::Status(const sql::Database& database)>;

  LakePool(LakeSource* source, absl::Duration close_after, Hooks hooks);
  ~LakePool() { Stop(); }

  // Lakes are visited and closed between the two.
  void Start();
  void Stop();

  // The lake is in use for as long as the result is held. Errors: those of LakeSource::Open.
  absl::StatusOr<std::shared_ptr<sql::Database>> Use(const std::string& name, bool creates);
  bool IsInUse(const std::string& name) const;
  // Ends its sessions, and opens it again; if it is damaged, from its log.
  void Reopen(const std::string& name, bool is_damaged);
  // If it passes `check` both before `evict` and when nobody uses it. Its clients get a few seconds
  // to leave. Errors: also 3D000, 55006.
  absl::Status Remove(const std::string& name, Check check,
                      absl::FunctionRef<absl::Status()> evict);

  // To hold one of these does not count as a use, but delays its closing.
  std::map<std::string, std::shared_ptr<sql::Database>> open() const;
  struct Closed {
    std::shared_ptr<const ClosedLake> remains;  // null: it has not been open yet
    LakeFaults faults;                          // of the last attempt to open it
  };
  // Both at one moment.
  struct State {
    std::map<std::string, std::shared_ptr<sql::Database>> open;
    std::map<std::string, Closed> closed;
  };
  State state() const;

 private:
  // Times are by SteadyNow.
  struct Entry : Closed {
    std::shared_ptr<sql::Database> database;  // null: it is closed
    bool is_claimed = false;                  // a thread opens or closes it; others wait
    std::shared_ptr<char> users = std::make_shared<char>();
    absl::Time last_use = absl::InfinitePast();
    absl::Time opened;
    Csn followed_csns = 0;  // their sum, when it was last looked at
    absl::Time next_visit = absl::InfinitePast();
    absl::Duration back_off;
    absl::Time failing_since;  // to open, while the source was reachable
    bool is_outdated = false;
    bool must_reopen = false;
    bool is_damaged = false;

    bool is_in_use() const { return users.use_count() > 1; }
  };
  using Entries = std::map<std::string, Entry>;
  using Place = Entries::iterator;

  // Waits until nobody has claimed it. Adds it if it is missing.
  Place Await(const std::string& name) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // These claim the entry, and release the mutex meanwhile. After an error, Open may have erased
  // it.
  absl::Status Open(Place lake, LakeSource::Purpose purpose) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool AwaitUsers(Place lake) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Close(Place lake) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Release(Place lake) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // Each returns whether it has found something to do.
  bool VisitOne();
  bool CloseOne();
  void Survey() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsRecent(const Entry& entry) const { return SteadyNow() - entry.last_use < close_after_; }
  std::optional<Place> FirstDue() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::optional<Place> ChooseToClose() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  LakeSource& source_;
  const absl::Duration close_after_;
  const Hooks hooks_;

  mutable Monitor mutex_;
  Entries entries_ ABSL_GUARDED_BY(mutex_);
  std::atomic<bool> is_stopped_ = false;

  std::array<PeriodicTask, 3> visitors_;
  std::array<PeriodicTask, 2> closers_;  // apart, because an opening may wait for the store
};

}  // namespace varve
