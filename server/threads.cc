#include "server/threads.h"

#include <system_error>
#include <utility>

namespace varve {
namespace {

// How long a spare thread serves before it asks whether it is still needed.
constexpr absl::Duration kSpareTime = absl::Seconds(5);

void JoinAll(std::list<std::thread> threads) {
  for (std::thread& thread : threads) {
    thread.join();
  }
}

}  // namespace

Threads::Threads(size_t fewest, Serve serve) : fewest_(fewest), serve_(std::move(serve)) {
  for (size_t i = 0; i < fewest_; ++i) {
    AddThread();
  }
}

Threads::~Threads() {
  std::list<std::thread> running;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    running.swap(running_);
  }
  JoinAll(std::move(running));
  JoinAll(std::move(ended_));
}

void Threads::AddThread() {
  std::list<std::thread> ended;
  {
    const std::lock_guard lock(mutex_);
    // Others may have seen the same need.
    if (stopping_ || (count_ >= fewest_ && count_ > working_)) {
      return;
    }
    const bool is_spare = ++count_ > fewest_;
    running_.emplace_front();
    // The thread touches its entry under the lock only.
    try {
      running_.front() =
          std::thread([this, self = running_.begin(), is_spare] { Run(self, is_spare); });
    } catch (const std::system_error&) {
      running_.pop_front();
      --count_;
    }
    ended.swap(ended_);
  }
  JoinAll(std::move(ended));
}

bool Threads::MayEnd() {
  const std::lock_guard lock(mutex_);
  if (stopping_ || count_ <= fewest_ || count_ <= working_ + 1) {
    return false;
  }
  --count_;
  return true;
}

void Threads::Run(std::list<std::thread>::iterator self, bool is_spare) {
  while (!serve_(is_spare ? kSpareTime : absl::InfiniteDuration())) {
    if (is_spare && MayEnd()) {
      const std::lock_guard lock(mutex_);
      if (!stopping_) {  // else the destructor joins it where it is
        ended_.splice(ended_.begin(), running_, self);
      }
      return;
    }
  }
}

}  // namespace varve
