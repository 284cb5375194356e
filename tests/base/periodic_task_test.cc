#include "base/periodic_task.h"

#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <future>
#include <latch>

namespace varve {
namespace {

TEST(PeriodicTask, TasksThatBlockDelayNoOther) {
  constexpr int kTasks = 20;
  std::latch all_run(kTasks + 1);
  std::array<PeriodicTask, kTasks> tasks;
  for (PeriodicTask& task : tasks) {
    task.Start("blocking", absl::Hours(1), [&] {
      all_run.arrive_and_wait();
      return absl::OkStatus();
    });
  }
  all_run.arrive_and_wait();
  EXPECT_TRUE(all_run.try_wait());
}

TEST(PeriodicTask, AWakeDuringARunBringsAnotherButNeverTwoAtOnce) {
  constexpr int kRuns = 1'000;
  std::atomic<int> runs = 0;
  std::atomic<int> running = 0;
  std::promise<void> done;
  PeriodicTask task;
  task.Start("waking itself", absl::Hours(1), [&] {
    EXPECT_EQ(++running, 1);
    ++runs < kRuns ? task.Wake() : done.set_value();
    --running;
    return absl::OkStatus();
  });
  done.get_future().wait();
  task.Stop();
  task.Wake();
  EXPECT_EQ(runs, kRuns);
}

TEST(PeriodicTask, OneMayStartAndStopOthers) {
  std::atomic<int> inner_runs = 0;
  std::promise<void> done;
  PeriodicTask outer;
  outer.Start("outer", absl::Hours(1), [&] {
    for (int i = 0; i < 100; ++i) {
      std::promise<void> has_run;
      PeriodicTask inner;
      inner.Start("inner", absl::Hours(1), [&] {
        has_run.set_value();
        ++inner_runs;
        return absl::OkStatus();
      });
      has_run.get_future().wait();
    }
    done.set_value();
    return absl::OkStatus();
  });
  done.get_future().wait();
  EXPECT_EQ(inner_runs, 100);
}

}  // namespace
}  // namespace varve
