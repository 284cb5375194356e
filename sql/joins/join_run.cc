#include "sql/joins/join_run.h"

#include <algorithm>
#include <atomic>
#include <cassert>

#include "sql/joins/join_rows.h"
#include "sql/limits/cancellation.h"
#include "sql/limits/limits.h"

namespace varve::sql {

size_t JoinRun::SetHeld(size_t bytes) {
  static std::atomic<size_t> pooled = 0;
  const size_t before = std::exchange(held_, bytes);
  return pooled += std::max(bytes, kOwnJoinBytes) - std::max(before, kOwnJoinBytes);
}

absl::Status JoinRun::Hold(size_t bytes) {
  constexpr size_t kLargestPool = size_t{768} << 20;
  const size_t pooled = SetHeld(held_ + bytes);
  if (held_ > kOwnJoinBytes && pooled > std::min<size_t>(QueryMemoryLimit() / 2, kLargestPool)) {
    return LeaveToGeneralEngine("it needs too much memory");
  }
  return CheckCancellation();
}

void JoinRun::Release(size_t bytes) {
  assert(bytes <= held_);
  SetHeld(held_ - bytes);
}

}  // namespace varve::sql
