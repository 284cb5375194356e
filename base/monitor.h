// A mutex with a condition variable, annotated as Mutex is (mutex.h).
#pragma once

#include <algorithm>
#include <condition_variable>
#include <mutex>

#include "absl/base/thread_annotations.h"
#include "absl/time/time.h"

namespace varve {

class ABSL_LOCKABLE Monitor {
 public:
  // It may end without a reason.
  void Wait(absl::Duration longest = absl::InfiniteDuration()) ABSL_EXCLUSIVE_LOCKS_REQUIRED(this) {
    std::unique_lock lock(mutex_, std::adopt_lock);
    changed_.wait_for(lock, absl::ToChronoNanoseconds(std::min(longest, absl::Hours(1))));
    lock.release();
  }
  void NotifyAll() { changed_.notify_all(); }

  // Runs `work` without the mutex.
  template <typename Work>
  auto Without(const Work& work) ABSL_EXCLUSIVE_LOCKS_REQUIRED(this) {
    struct Relock {
      std::mutex* mutex;
      ~Relock() { mutex->lock(); }
    };
    mutex_.unlock();
    const Relock relock{&mutex_};
    return work();
  }

 private:
  friend class MonitorLock;
  std::mutex mutex_;
  std::condition_variable changed_;
};

class ABSL_SCOPED_LOCKABLE MonitorLock {
 public:
  explicit MonitorLock(Monitor* monitor) ABSL_EXCLUSIVE_LOCK_FUNCTION(monitor)
      : lock_(monitor->mutex_) {}
  // NOLINTNEXTLINE(modernize-use-equals-default): a defaulted one cannot be annotated
  ~MonitorLock() ABSL_UNLOCK_FUNCTION() {}

 private:
  std::lock_guard<std::mutex> lock_;
};

}  // namespace varve
