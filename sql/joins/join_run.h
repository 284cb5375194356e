// What the parts of one run of a join share.
//
// Thread-safety: one thread. Ownership: borrows the plan.
#pragma once

#include <cstddef>
#include <utility>

#include "absl/status/status.h"
#include "base/row.h"
#include "sql/joins/join_plan.h"

namespace varve::sql {

// Every join may hold so much. What it needs beyond that comes from a pool for all joins.
inline constexpr size_t kOwnJoinBytes = size_t{64} << 20;

class JoinRun {
 public:
  JoinRun(const JoinPlan* plan, Row constants) : plan_(*plan), constants_(std::move(constants)) {}
  JoinRun(const JoinRun&) = delete;
  JoinRun& operator=(const JoinRun&) = delete;
  ~JoinRun() { Release(held_); }

  const JoinPlan& plan() const { return plan_; }
  const Row& constants() const { return constants_; }

  // Counts memory. Errors: LeaveToGeneralEngine, which can spill; cancellation.
  absl::Status Hold(size_t bytes);
  void Release(size_t bytes);

 private:
  // Returns what all joins have taken from the pool.
  size_t SetHeld(size_t bytes);

  const JoinPlan& plan_;
  const Row constants_;
  size_t held_ = 0;
};

}  // namespace varve::sql
