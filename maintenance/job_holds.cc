#include "maintenance/job_holds.h"

#include <atomic>
#include <cassert>

#include "absl/time/clock.h"

namespace varve {
namespace {

constexpr absl::Duration kBetweenHoldChecks = absl::Milliseconds(2);

}  // namespace

// Each side raises its own count before it reads the other's, so at least one of them sees the
// other. If both do, the job steps back.
struct JobHolds::Counts {
  std::atomic<int> holds = 0;
  std::atomic<int> committing_jobs = 0;
};

JobHolds::JobHolds() : counts_(std::make_shared<Counts>()) {}

JobHolds::Hold JobHolds::Add() {
  ++counts_->holds;
  while (counts_->committing_jobs > 0) absl::SleepFor(kBetweenHoldChecks);
  return {counts_.get(), [counts = counts_](const void*) { --counts->holds; }};
}

CommitTurn::Token JobHolds::TakeTurn(CommitTurn* turns, const std::function<bool()>& is_cancelled) {
  assert(is_cancelled != nullptr);
  while (CommitTurn::Token turn = turns->Take(CommitTurn::kLongestTurn, is_cancelled)) {
    ++counts_->committing_jobs;
    if (counts_->holds == 0) {
      return {turn.get(), [turn, counts = counts_](const void*) { --counts->committing_jobs; }};
    }
    --counts_->committing_jobs;
    turn.reset();  // The holder may need the turn for its own commit.
    while (counts_->holds > 0) {
      if (is_cancelled()) return nullptr;
      absl::SleepFor(kBetweenHoldChecks);
    }
  }
  return nullptr;
}

}  // namespace varve
