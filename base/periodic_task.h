// Work that is done again and again, in the background.
//
// All tasks of a process share threads. One is started whenever the others are busy, so a task that
// blocks delays no other, and a task that waits for its time takes none.
//
// Thread-safety: Wake from any thread, at any time. Ownership: Stop and the destructor wait for the
// work that runs.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/steady_time.h"

namespace varve {

class PeriodicTask {
 public:
  PeriodicTask();
  ~PeriodicTask();
  PeriodicTask(const PeriodicTask&) = delete;
  PeriodicTask& operator=(const PeriodicTask&) = delete;

  // Runs `work` now, and then one `period` after each beginning. An error is logged after `doing`,
  // unless it is that of the time before. Throws as std::thread does. Call once.
  void Start(std::string doing, absl::Duration period, std::function<absl::Status()> work);
  // The next time is as soon as can be.
  void Wake();
  void Stop();

 private:
  struct Task;
  class Scheduler;

  const std::unique_ptr<Task> task_;
};

}  // namespace varve
