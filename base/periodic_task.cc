#include "base/periodic_task.h"

#include <utility>

#include "base/log.h"
#include "base/strings.h"

namespace varve {

void PeriodicTask::Start(std::string doing, absl::Duration period,
                         std::function<absl::Status()> work) {
  thread_ = std::thread([this, doing = std::move(doing), period, work = std::move(work)] {
    absl::Status last;
    for (absl::Time next = SteadyNow(); WaitUntil(next);) {
      next = SteadyNow() + period;
      const absl::Status status = work();
      if (!status.ok() && status != last) {
        LogWarning(StrCat(doing, ": ", MessageOf(status)));
      }
      last = status;
    }
  });
}

bool PeriodicTask::WaitUntil(absl::Time time) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, absl::ToChronoNanoseconds(time - SteadyNow()),
                    [this] { return is_stopped_ || is_woken_; });
  is_woken_ = false;
  return !is_stopped_;
}

void PeriodicTask::Wake() {
  const std::lock_guard lock(mutex_);
  is_woken_ = true;
  changed_.notify_one();
}

void PeriodicTask::Stop() {
  {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
    changed_.notify_one();
  }
  if (thread_.joinable()) {
    thread_.join();
  }
}

}  // namespace varve
