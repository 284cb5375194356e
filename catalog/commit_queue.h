// Where committers wait for each other: the commit lock, group commit, and syncs.
//
//   put together, written   ─ group 1 ─ group 2 ─ group 3 ─ …
//   synced                            └─ 1 ──────────────└─ 2, 3 ─ …
//   published, acknowledged                              1         2, 3
//
// The committer at the head of the queue leads: it puts the waiting commits together as one group
// on top of the last one, writes it to the log, and hands the lead to the next. The first of those
// whose commits are written syncs the log for all of them; meanwhile the next groups are written.
// So neither waits for the other, and one sync serves everyone who came while the last one ran.
// Only what is durable is published and acknowledged.
//
// In modes that do not wait for the disk, groups are published as soon as they are written, unless
// the log has more than a disk to wait for (CommitLog::needs_sync).
//
// Thread-safety: any thread.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "catalog/catalog_state.h"
#include "catalog/commit.h"
#include "catalog/commit_log.h"
#include "store/sync_mode.h"

namespace varve {

class Publication;

struct CommitRequest {
  PrepareCommit prepare;
  // It reads more than handles (scans), or decides by what readers hold: it is put first in its
  // group, when all before it is published, so that the base is the whole truth.
  bool reads_widely = false;
  // Called when the commit has its place in the log: whoever begins at Catalog::Written sees it.
  // It may still fail, and with it all that is based on it.
  std::function<void()> on_written = nullptr;
  // Given: Commit returns when the commit is written, or refused, and this tells the rest.
  Publication* publication = nullptr;
  // It is put first in its group, so that the base has every earlier commit. Unlike `reads_widely`
  // it does not wait for their sync, and may share it.
  bool leads_group = false;
};

class CommitQueue {
 public:
  using StateRef = std::shared_ptr<const CatalogState>;
  struct Hooks {
    // The published state.
    std::function<StateRef()> current;
    // Completes the state after a group with what is kept in memory. Nobody sees it yet.
    std::function<void(CatalogState* state, const CommitGroup& commits)> complete;
    std::function<void(StateRef state)> publish;
  };
  CommitQueue(SyncMode sync, std::shared_ptr<CommitLog> log, Hooks hooks)
      : sync_(sync), log_(std::move(log)), hooks_(std::move(hooks)) {}

  // Commits; blocks until the commit is durable (as SyncMode says) and published, or refused;
  // unless the request has a Publication for that.
  absl::Status Commit(const CommitRequest& request);

  // Runs `work` while nobody commits and all that was written is published.
  absl::Status RunExclusively(const std::function<absl::Status()>& work);

  // The state with every commit that is written, durable or not.
  StateRef Written() const;
  // Waits until that state, or a later one, is published. The error of the sync that failed.
  absl::Status WaitForPublication(StateRef written);
  CommitLog& log() const { return *log_; }

 private:
  friend class Publication;
  struct Waiter {
    const CommitRequest* request = nullptr;               // null: exclusive work
    const std::function<absl::Status()>* work = nullptr;  // exclusive work; null: waits for a sync
    absl::Status status;
    StateRef awaited;  // what has to be durable, while it is among `awaiting_sync_`
    bool done = false;
    std::condition_variable wake;
    std::function<void()> call;  // instead of `wake`, where no thread waits
    bool is_called = false;      // it has asked, and waits for the call

    bool has_thread() const { return call == nullptr; }
    void Wake() {
      if (has_thread()) {
        wake.notify_one();
      } else if (std::exchange(is_called, false)) {
        call();
      }
    }

    // It begins when all before it is published.
    bool needs_published() const { return request == nullptr || request->reads_widely; }
  };
  absl::Status Enqueue(Waiter* self);
  // Until it is done, it leads when it is its turn, and syncs when nobody does.
  absl::Status WaitFor(Waiter* self, std::unique_lock<std::mutex>* lock);
  // One step of that; false: it has to wait for others.
  bool Advance(Waiter* self, std::unique_lock<std::mutex>* lock);
  // Makes a group of waiters from the head of the queue.
  void Lead(std::unique_lock<std::mutex>* lock);
  // Returns how many it served; their commits are in `next`, unless that is null.
  size_t Serve(const std::vector<Waiter*>& waiters, std::shared_ptr<CatalogState>* next);
  // Syncs what is written, and publishes it.
  void Sync(std::unique_lock<std::mutex>* lock);
  // Before a sync: gives those who were in the last one a moment to come back.
  void Gather(std::unique_lock<std::mutex>* lock);
  absl::Status SyncAndPublish(const StateRef& state);
  // Those who wait for this state, or an earlier one, go on.
  void FinishUpTo(Csn csn, const absl::Status& status);
  bool MayLead(const Waiter& waiter) const;
  bool MaySync(const Waiter& waiter) const;
  // The commit is written, or refused. Who has given a Publication for it goes on at once.
  void AwaitSync(Waiter* waiter, StateRef state);
  // Its committer goes on, with its status.
  static void Finish(Waiter* waiter);
  // Wakes who has to do something next.
  void WakeNext();
  bool waits_for_syncs() const { return sync_ == SyncMode::kAlways || log_->needs_sync(); }

  const SyncMode sync_;
  const std::shared_ptr<CommitLog> log_;
  const Hooks hooks_;
  mutable std::mutex mutex_;
  std::deque<Waiter*> queue_;  // the head leads
  std::deque<Waiter*> awaiting_sync_;
  StateRef written_state_;  // null: the published one
  bool is_syncing_ = false;
  size_t expected_ = 0;    // how many waited when the last sync ended
  int syncs_at_once_ = 0;  // the next ones, before which nobody is waited for
  std::condition_variable gathered_;
};

// What a commit that is written still has to wait for, without a thread that does.
//
// Thread-safety: one thread at a time. Ownership: outlived by the catalog; the destructor waits if
// it is not over.
class Publication {
 public:
  // `wake` is called, from any thread, when it is worth asking again. It should only pass that on.
  explicit Publication(std::function<void()> wake) { waiter_.call = std::move(wake); }
  ~Publication();
  Publication(const Publication&) = delete;
  Publication& operator=(const Publication&) = delete;

  // Whether the commit is durable and published, or its sync has failed. Who asks while nobody
  // syncs does that first.
  bool IsOver();
  // OK: it is published. Requires: IsOver().
  const absl::Status& status() const { return waiter_.status; }

 private:
  friend class CommitQueue;
  CommitQueue* queue_ = nullptr;  // null: it never had to wait
  CommitQueue::Waiter waiter_;
};

}  // namespace varve
