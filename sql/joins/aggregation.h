// The aggregates of a join over all its rows.
//
// Thread-safety: one thread. Ownership: borrows the plan.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/int128.h"
#include "base/row.h"
#include "sql/joins/batch_evaluator.h"
#include "sql/joins/join_plan.h"

namespace varve::sql {

class Aggregation {
 public:
  explicit Aggregation(const JoinPlan* plan) : plan_(*plan), states_(plan->aggregates.size()) {}

  // Returns the bytes that it holds in addition. Beyond `most_bytes` it stops, and is of no use.
  size_t Add(const JoinedBatch& rows, size_t most_bytes, BatchEvaluator* evaluator);
  // By their places in the plan.
  Row Results() const;

 private:
  struct State {
    int64_t count = 0;  // of values that are not NULL
    int128_t sum = 0;
    Row extreme = Row(1);
    std::string text;
  };

  const JoinPlan& plan_;
  std::vector<State> states_;
};

}  // namespace varve::sql
