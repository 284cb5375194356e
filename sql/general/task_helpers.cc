#include "sql/general/task_helpers.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "sql/limits/machine_resources.h"
#include "sql/limits/query_guard.h"

namespace varve::sql {
namespace {

using Clock = std::chrono::steady_clock;

constexpr size_t kMostHelpers = 7;
// What takes less was a look at an empty queue.
constexpr std::chrono::microseconds kShortestTask(5);
constexpr std::chrono::microseconds kShortestPause(20);
constexpr std::chrono::microseconds kLongestPause(2'000);

}  // namespace

size_t TaskHelpers::Count() {
  return std::clamp<size_t>(AvailableProcessors(), 1, kMostHelpers + 1) - 1;
}

std::shared_ptr<void> TaskHelpers::Help() {
  const std::lock_guard lock(mutex_);
  if (!are_started_) {
    are_started_ = true;
    for (size_t i = 0; i < Count(); ++i) {
      std::thread([this] { Run(); }).detach();  // as the database, until the process ends
    }
  }
  ++queries_;
  begins_.notify_all();
  return {this, [](TaskHelpers* helpers) {
            const std::lock_guard ending(helpers->mutex_);
            --helpers->queries_;
          }};
}

void TaskHelpers::Run() {
  auto pause = kShortestPause;
  for (;;) {
    {
      std::unique_lock lock(mutex_);
      begins_.wait(lock, [&] { return queries_ > 0; });
    }
    const auto begin = Clock::now();
    // DuckDB reports a failed allocation to the query that owns the task.
    QueryGuard::Run({}, [this] {
      library_.execute_tasks(database_, 1);
      return absl::OkStatus();
    }).IgnoreError();
    if (Clock::now() - begin >= kShortestTask) {
      pause = kShortestPause;
      continue;
    }
    std::this_thread::sleep_for(pause);
    pause = std::min(pause * 2, kLongestPause);
  }
}

}  // namespace varve::sql
