#include "sql/limits/cancellation.h"

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr std::chrono::milliseconds kWatchInterval(50);

thread_local const std::function<bool()>* thread_is_cancelled = nullptr;

}  // namespace

CancellationScope::CancellationScope(std::function<bool()> is_cancelled)
    : is_cancelled_(std::move(is_cancelled)), outer_(thread_is_cancelled) {
  if (is_cancelled_) thread_is_cancelled = &is_cancelled_;
}

CancellationScope::~CancellationScope() {
  thread_is_cancelled = outer_;
}

absl::Status CheckCancellation() {
  return thread_is_cancelled != nullptr && (*thread_is_cancelled)()
             ? MakeError(sqlstate::kQueryCanceled, "canceling statement due to user request")
             : absl::OkStatus();
}

std::function<bool()> CurrentCancellation() {
  if (thread_is_cancelled != nullptr) return *thread_is_cancelled;
  return [] { return false; };
}

class CancellationWatch::Watchdog {
 public:
  static Watchdog& Get() {
    static Watchdog& watchdog = *new Watchdog;  // runs until the process ends
    return watchdog;
  }

  void Add(CancellationWatch* watch) {
    const std::lock_guard lock(mutex_);
    watches_.push_back(watch);
    if (!std::exchange(is_awake_, true)) wake_.notify_one();
  }

  void Remove(CancellationWatch* watch) {
    const std::lock_guard lock(mutex_);
    std::erase(watches_, watch);
  }

 private:
  Watchdog() {
    std::thread([this] { Run(); }).detach();
  }

  // It stays awake for a whole interval, so that short queries do not each pay for waking it.
  void Run() {
    std::unique_lock lock(mutex_);
    for (;;) {
      wake_.wait(lock, [this] { return is_awake_; });
      wake_.wait_for(lock, kWatchInterval, [] { return false; });
      for (CancellationWatch* watch : watches_) {
        if (!(*watch->is_cancelled_)()) continue;
        watch->interrupt_();
        ++watch->interrupts_;
      }
      is_awake_ = !watches_.empty();
    }
  }

  std::mutex mutex_;  // of what follows
  std::condition_variable wake_;
  std::vector<CancellationWatch*> watches_;
  bool is_awake_ = false;
};

CancellationWatch::CancellationWatch(std::function<void()> interrupt)
    : is_cancelled_(interrupt ? thread_is_cancelled : nullptr), interrupt_(std::move(interrupt)) {
  if (is_cancelled_ != nullptr) Watchdog::Get().Add(this);
}

CancellationWatch::~CancellationWatch() {
  if (is_cancelled_ != nullptr) Watchdog::Get().Remove(this);
}

}  // namespace varve::sql
