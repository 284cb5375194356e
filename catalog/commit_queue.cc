#include "catalog/commit_queue.h"

#include <algorithm>
#include <utility>

#include "absl/time/time.h"
#include "base/failpoint.h"
#include "base/status.h"
#include "catalog/catalog_state.h"

namespace varve {
namespace {

// A group's batch is bounded, so that one sync does not wait for an unbounded amount of work.
constexpr size_t kMaxGroupBytes = size_t{4} << 20;
constexpr size_t kMaxGroupCommits = 256;

}  // namespace

// --- Groups ---

size_t CommitQueue::Serve(const std::vector<Waiter*>& waiters,
                          std::shared_ptr<CatalogState>* next) {
  if (waiters.front()->request == nullptr) {
    waiters.front()->status = (*waiters.front()->work)();
    return 1;
  }
  CommitGroup group(Written());
  std::vector<Waiter*> added;
  size_t served = 0;
  for (Waiter* const waiter : waiters) {
    const bool joins =
        waiter->request != nullptr &&
        (group.empty() || (!waiter->request->reads_widely && !waiter->request->leads_group &&
                           !group.closed() && group.bytes() < kMaxGroupBytes));
    if (!joins) {
      break;
    }
    ++served;
    waiter->status = group.Add(waiter->request->prepare);
    if (waiter->status.ok()) {
      added.push_back(waiter);
    }
  }
  if (group.empty()) {
    return served;
  }
  VARVE_FAILPOINT("commit/before_write");
  absl::StatusOr<std::shared_ptr<CatalogState>> written = group.Write(log_.get());
  VARVE_FAILPOINT("commit/after_write");
  if (written.ok()) {
    *next = *std::move(written);
    hooks_.complete(next->get(), group);
    return served;
  }
  for (Waiter* const waiter : added) {
    waiter->status = written.status();
  }
  return served;
}

void CommitQueue::Lead(std::unique_lock<std::mutex>* lock) {
  const std::vector<Waiter*> waiters(
      queue_.begin(),
      queue_.begin() + static_cast<std::ptrdiff_t>(std::min(queue_.size(), kMaxGroupCommits)));
  lock->unlock();
  std::shared_ptr<CatalogState> next;
  const size_t served = Serve(waiters, &next);
  if (next != nullptr && !waits_for_syncs()) {
    hooks_.publish(next);
  }
  lock->lock();
  if (next != nullptr && waits_for_syncs()) {
    written_state_ = std::move(next);
  }
  for (size_t i = 0; i < served; ++i) {
    Waiter* const waiter = queue_.front();
    queue_.pop_front();
    const bool is_written = waiter->request != nullptr && waiter->status.ok();
    if (is_written && waiter->request->on_written != nullptr) {
      waiter->request->on_written();
    }
    // Who is refused hears of it when it can see what for.
    if (waiter->request != nullptr && written_state_ != nullptr) {
      AwaitSync(waiter, written_state_);
    } else {
      Finish(waiter);
    }
  }
}

// --- Syncs ---

void CommitQueue::AwaitSync(Waiter* waiter, StateRef state) {
  Publication* const publication =
      waiter->request == nullptr || !waiter->status.ok() ? nullptr : waiter->request->publication;
  if (publication != nullptr) {  // its committer goes on
    publication->queue_ = this;
    Finish(std::exchange(waiter, &publication->waiter_));
  }
  waiter->awaited = std::move(state);
  awaiting_sync_.push_back(waiter);
  if (awaiting_sync_.size() >= expected_) {
    gathered_.notify_one();
  }
}

// Clients that were answered together come back together: else the first of them would go alone,
// and all others wait for two syncs. But clients that take longer to come back fare best in two
// groups that take turns, without a wait: after one in vain, a few syncs begin at once.
void CommitQueue::Gather(std::unique_lock<std::mutex>* lock) {
  constexpr int kSyncsAfterVainWait = 8;
  const absl::Duration longest = log_->GatheringTime();
  if (longest <= absl::ZeroDuration()) {
    return;
  }
  if (syncs_at_once_ > 0) {
    --syncs_at_once_;
    return;
  }
  const bool has_gathered = gathered_.wait_for(*lock, absl::ToChronoMicroseconds(longest), [this] {
    return awaiting_sync_.size() >= expected_ ||
           (!queue_.empty() && queue_.front()->needs_published());
  });
  // Taking turns, half of them would be in each sync.
  if (!has_gathered && awaiting_sync_.size() * 3 < expected_ * 2) {
    syncs_at_once_ = kSyncsAfterVainWait;
  }
}

absl::Status CommitQueue::SyncAndPublish(const StateRef& state) {
  if (state->csn > hooks_.current()->csn) {
    VARVE_RETURN_IF_ERROR(log_->Sync(state->store.get(), state->csn));
    hooks_.publish(state);
  }
  return absl::OkStatus();
}

void CommitQueue::FinishUpTo(Csn csn, const absl::Status& status) {
  std::erase_if(awaiting_sync_, [&](Waiter* waiter) {
    if (waiter->awaited->csn > csn) {
      return false;
    }
    waiter->awaited = nullptr;
    waiter->status.Update(status);
    Finish(waiter);
    return true;
  });
}

void CommitQueue::Sync(std::unique_lock<std::mutex>* lock) {
  is_syncing_ = true;
  Gather(lock);
  const auto [oldest, newest] = std::minmax_element(
      awaiting_sync_.begin(), awaiting_sync_.end(),
      [](const Waiter* a, const Waiter* b) { return a->awaited->csn < b->awaited->csn; });
  const StateRef first = (*oldest)->awaited;
  StateRef state = (*newest)->awaited;
  lock->unlock();
  absl::Status status = SyncAndPublish(state);
  if (!status.ok() && state != first) {
    // Earlier groups may have fared otherwise: each is told its own fate, the oldest now.
    state = first;
    status = SyncAndPublish(state);
  }
  lock->lock();
  is_syncing_ = false;
  expected_ = awaiting_sync_.size();
  FinishUpTo(state->csn, status);
  if (awaiting_sync_.empty()) {
    written_state_ = nullptr;
  }
}

CommitQueue::StateRef CommitQueue::Written() const {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (written_state_ != nullptr) {
      return written_state_;
    }
  }
  return hooks_.current();
}

absl::Status CommitQueue::WaitForPublication(StateRef written) {
  if (written->csn <= hooks_.current()->csn) {
    return absl::OkStatus();
  }
  Waiter self;
  std::unique_lock<std::mutex> lock(mutex_);
  AwaitSync(&self, std::move(written));
  return WaitFor(&self, &lock);
}

bool Publication::IsOver() {
  if (queue_ == nullptr) {
    return true;
  }
  std::unique_lock<std::mutex> lock(queue_->mutex_);
  while (!waiter_.done && queue_->Advance(&waiter_, &lock)) {
  }
  waiter_.is_called = !waiter_.done;
  return waiter_.done;
}

Publication::~Publication() {
  if (queue_ != nullptr) {
    std::unique_lock<std::mutex> lock(queue_->mutex_);
    waiter_.call = nullptr;
    queue_->WaitFor(&waiter_, &lock).IgnoreError();
  }
}

// --- Turns ---

bool CommitQueue::MayLead(const Waiter& waiter) const {
  return !queue_.empty() && queue_.front() == &waiter &&
         (!waiter.needs_published() || awaiting_sync_.empty());
}

bool CommitQueue::MaySync(const Waiter& waiter) const {
  const bool waits_for_sync =
      waiter.awaited != nullptr ||
      (!awaiting_sync_.empty() && !queue_.empty() && queue_.front() == &waiter);
  return waits_for_sync && !is_syncing_;
}

void CommitQueue::Finish(Waiter* waiter) {
  waiter->done = true;
  waiter->Wake();
}

void CommitQueue::WakeNext() {
  if (!queue_.empty()) {
    queue_.front()->Wake();
  }
  if (!awaiting_sync_.empty() && !is_syncing_) {
    // A thread that waits is there at once. Who has not asked yet will.
    auto next = std::find_if(awaiting_sync_.begin(), awaiting_sync_.end(),
                             std::mem_fn(&Waiter::has_thread));
    if (next == awaiting_sync_.end()) {
      next = std::find_if(awaiting_sync_.begin(), awaiting_sync_.end(),
                          [](const Waiter* waiter) { return waiter->is_called; });
    }
    if (next != awaiting_sync_.end()) {
      (*next)->Wake();
    }
  }
}

bool CommitQueue::Advance(Waiter* self, std::unique_lock<std::mutex>* lock) {
  if (MayLead(*self)) {
    Lead(lock);
  } else if (MaySync(*self)) {
    Sync(lock);
  } else {
    return false;
  }
  WakeNext();
  return true;
}

absl::Status CommitQueue::WaitFor(Waiter* self, std::unique_lock<std::mutex>* lock) {
  while (!self->done) {
    if (!Advance(self, lock)) {
      self->wake.wait(*lock);
    }
  }
  return self->status;
}

absl::Status CommitQueue::Commit(const CommitRequest& request) {
  VARVE_RETURN_IF_ERROR(log_->WaitForRoom());
  Waiter self;
  self.request = &request;
  return Enqueue(&self);
}

absl::Status CommitQueue::RunExclusively(const std::function<absl::Status()>& work) {
  Waiter self;
  self.work = &work;
  return Enqueue(&self);
}

absl::Status CommitQueue::Enqueue(Waiter* self) {
  std::unique_lock<std::mutex> lock(mutex_);
  queue_.push_back(self);
  return WaitFor(self, &lock);
}

}  // namespace varve
