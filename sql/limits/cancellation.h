// Lets the stages of a statement find out that it was cancelled or has timed out.
//
// Thread-safety: objects live on the stack of the thread that runs the statement. Their callbacks
// are also called by a watchdog thread, but never after their destruction.
#pragma once

#include <atomic>
#include <functional>

#include "absl/status/status.h"

namespace varve::sql {

// While it lives, `is_cancelled` speaks for the calling thread. If that is empty, the enclosing
// scope stays in force.
class CancellationScope {
 public:
  explicit CancellationScope(std::function<bool()> is_cancelled);
  ~CancellationScope();
  CancellationScope(const CancellationScope&) = delete;
  CancellationScope& operator=(const CancellationScope&) = delete;

 private:
  const std::function<bool()> is_cancelled_;
  const std::function<bool()>* const outer_;
};

// 57014 if the statement of the calling thread should stop.
absl::Status CheckCancellation();

// The callback of the scope in force, for a part of the statement that asks for one.
std::function<bool()> CurrentCancellation();

// For work that cannot poll: once the statement should stop, `interrupt` is called repeatedly.
class CancellationWatch {
 public:
  explicit CancellationWatch(std::function<void()> interrupt);
  ~CancellationWatch();
  CancellationWatch(const CancellationWatch&) = delete;
  CancellationWatch& operator=(const CancellationWatch&) = delete;

  // Whether the work has ignored several interrupts.
  bool is_overdue() const { return interrupts_.load(std::memory_order_relaxed) > 4; }

 private:
  class Watchdog;

  const std::function<bool()>* const is_cancelled_;  // null: nothing to watch
  const std::function<void()> interrupt_;
  std::atomic<int> interrupts_ = 0;
};

}  // namespace varve::sql
