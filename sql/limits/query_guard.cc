#include "sql/limits/query_guard.h"

#include <atomic>
#include <exception>
#include <new>

#include "base/strings.h"
#include "sql/limits/limits.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// On top of QueryMemoryLimit(), which DuckDB's operators may use up by themselves.
constexpr uint64_t kMemoryMargin = uint64_t{64} << 20;
// Effort is counted in allocations, so that the limit does not depend on the machine or its load.
constexpr uint64_t kBaseEffort = 10'000'000;
constexpr uint64_t kEffortPerByte = 100;
// Allocations that succeed after a refusal, so that the error can be handled.
constexpr size_t kGraceAllocations = 20'000;
// DuckDB's binder swallows errors while it folds constants. This deep in its recursion, far from
// the code that cleans up, there is no grace.
constexpr uintptr_t kDeepStackBytes = 64 << 10;

uintptr_t StackPosition() {
  return reinterpret_cast<uintptr_t>(__builtin_frame_address(0));
}

std::atomic<size_t> reserved_by_guards = 0;

}  // namespace

absl::Status QueryGuard::Run(const Options& options, absl::FunctionRef<absl::Status()> work) {
  QueryGuard guard(options);
  absl::Status status;
  current_ = &guard;
  try {
    status = work();
  } catch (const std::bad_alloc&) {
    if (guard.breach_ == Breach::kNone) guard.breach_ = Breach::kMemory;
  }
  current_ = nullptr;
  // A breach counts even if the work has swallowed the exception.
  return guard.breach_ == Breach::kNone ? status : guard.ErrorOfBreach();
}

QueryGuard::QueryGuard(const Options& options)
    : options_(options),
      watch_(options.interrupt),
      stack_start_(StackPosition()),
      stack_floor_(StackFloor()),
      budget_(QueryMemoryLimit() + kMemoryMargin) {}

QueryGuard::~QueryGuard() {
  if (reserved_ != kReservationStep) Reserve(0);
}

size_t QueryGuard::Reserve(size_t bytes) {
  const size_t before = std::exchange(reserved_, bytes + kReservationStep);
  return reserved_by_guards += reserved_ - before;  // wraps around to subtract
}

QueryGuard::Breach QueryGuard::FindBreach(size_t bytes) {
  if (bytes > kMaxValueBytes) return Breach::kValueSize;
  if (bytes > headroom()) {
    if (Reserve(used_ + bytes) > budget_) return Breach::kMemory;
  } else if (headroom() - bytes > 2 * kReservationStep) {
    Reserve(used_ + bytes);
  }
  if (StackPosition() < stack_floor_) return Breach::kStack;
  if (options_.planned_bytes > 0 &&
      allocations_ > kBaseEffort + kEffortPerByte * options_.planned_bytes) {
    return Breach::kEffort;
  }
  return watch_.is_overdue() ? Breach::kCancelled : Breach::kNone;
}

void QueryGuard::Check(size_t bytes) {
  if (until_check_ == 0) {
    until_check_ = breach_ == Breach::kNone ? kCheckInterval : 1;
    allocations_ += until_check_;
  }
  if (std::uncaught_exceptions() > 0) return;  // a destructor allocates during unwinding
  if (grace_ > 0) {
    if (options_.planned_bytes > 0 && StackPosition() + kDeepStackBytes < stack_start_) {
      throw std::bad_alloc();
    }
    if (--grace_ > 0 && bytes <= headroom()) return;
  }
  const Breach breach = FindBreach(bytes);
  if (breach == Breach::kNone) return;
  if (breach_ == Breach::kNone) breach_ = breach;
  Reserve(used_);
  grace_ = kGraceAllocations;
  until_check_ = 1;
  if (options_.interrupt) options_.interrupt();
  throw std::bad_alloc();
}

absl::Status QueryGuard::ErrorOfBreach() const {
  switch (breach_) {
    case Breach::kStack: return TooComplex("stack depth limit exceeded");
    case Breach::kEffort: return TooComplex("planning it takes too many steps");
    case Breach::kCancelled:
      return MakeError(sqlstate::kQueryCanceled, "canceling statement due to user request");
    case Breach::kValueSize:
      return MakeError(sqlstate::kOutOfMemory,
                       StrCat("out of memory: a value or a batch of values needs more than ",
                              kMaxValueBytes >> 20, " MB"));
    default:
      return MakeError(sqlstate::kOutOfMemory, "out of memory",
                       StrCat("Running queries may use ", QueryMemoryLimit() >> 20,
                              " MB together (--query-memory-mb)."));
  }
}

}  // namespace varve::sql
