// Bounds the memory, stack and planning effort of a query by failing its allocations.
//
// DuckDB's memory_limit covers hash tables and sorts, but not values or plans, and its planner
// rarely checks for interrupts. It does turn std::bad_alloc into an error of the query. So the
// program reports allocations here (tools/allocation_hooks.cc), and one that passes a limit throws.
// In a program without those hooks, a guard only delivers interrupts.
//
// Thread-safety: a guard covers the thread that runs it. All guards share one memory budget; each
// is charged for what its thread has allocated and not freed since it began.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "sql/limits/cancellation.h"

namespace varve::sql {

class QueryGuard {
 public:
  struct Options {
    // Asks the work to stop. Called by any thread.
    std::function<void()> interrupt;
    // If the work is planning: the length of the statement, which sets the effort allowed.
    size_t planned_bytes = 0;
  };

  // Runs `work`, which must be exception-safe. Errors: 53200, 54001, 57014, or those of `work`.
  static absl::Status Run(const Options& options, absl::FunctionRef<absl::Status()> work);

  // Suspends the thread's guard for code that is not exception-safe, such as the storage layers.
  class Pause {
   public:
    Pause() : paused_(std::exchange(current_, nullptr)) {}
    ~Pause() { current_ = paused_; }
    Pause(const Pause&) = delete;
    Pause& operator=(const Pause&) = delete;

   private:
    QueryGuard* const paused_;
  };

  // nullptr: the calling thread has none.
  static QueryGuard* current() { return current_; }

  // Call before allocating. Throws std::bad_alloc to refuse.
  void Admit(size_t bytes) {
    if (--until_check_ == 0 || bytes > headroom()) Check(bytes);
  }
  void NoteAllocated(size_t bytes) { used_ += bytes; }
  void NoteFreed(size_t bytes) { used_ -= bytes < used_ ? bytes : used_; }
  size_t used_bytes() const { return used_; }

 private:
  enum class Breach : uint8_t { kNone, kMemory, kValueSize, kStack, kEffort, kCancelled };

  static constexpr size_t kReservationStep = size_t{1} << 20;
  static constexpr size_t kCheckInterval = 256;  // allocations

  explicit QueryGuard(const Options& options);
  ~QueryGuard();

  size_t headroom() const { return reserved_ > used_ ? reserved_ - used_ : 0; }
  void Check(size_t bytes);
  Breach FindBreach(size_t bytes);
  // Sets this guard's share of the budget, and returns the sum of all shares.
  size_t Reserve(size_t bytes);
  absl::Status ErrorOfBreach() const;

  static inline thread_local QueryGuard* current_ = nullptr;

  const Options& options_;
  const Pause outer_;
  const CancellationWatch watch_;
  const uintptr_t stack_start_;
  const uintptr_t stack_floor_;
  const uint64_t budget_;
  size_t used_ = 0;
  size_t reserved_ = kReservationStep;  // the first step is free: small queries share no counter
  size_t until_check_ = kCheckInterval;
  uint64_t allocations_ = 0;
  size_t grace_ = 0;  // allocations until the next refusal
  Breach breach_ = Breach::kNone;
};

// The result of `function`, called under QueryGuard::Pause.
template <typename Function>
auto Unguarded(Function function) {
  const QueryGuard::Pause pause;
  return function();
}

}  // namespace varve::sql
