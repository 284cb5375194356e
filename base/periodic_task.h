// Work that a thread of its own does again and again.
//
// Thread-safety: Wake from any thread, at any time. Ownership: owns its thread; Stop and the
// destructor wait for the work that runs.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/steady_time.h"

namespace varve {

class PeriodicTask {
 public:
  PeriodicTask() = default;
  ~PeriodicTask() { Stop(); }
  PeriodicTask(const PeriodicTask&) = delete;
  PeriodicTask& operator=(const PeriodicTask&) = delete;

  // Runs `work` now, and then one `period` after each beginning. An error is logged after `doing`,
  // unless it is that of the time before.
  void Start(std::string doing, absl::Duration period, std::function<absl::Status()> work);
  // The next time is as soon as can be.
  void Wake();
  void Stop();

 private:
  // false: it was stopped.
  bool WaitUntil(absl::Time time);

  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_woken_ = false;
  bool is_stopped_ = false;
  std::thread thread_;
};

}  // namespace varve
