// The aggregates of a join over all its rows, or over those of one group.
//
// Thread-safety: one thread. Ownership: borrows the plan.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "base/int128.h"
#include "base/row.h"
#include "sql/joins/batch_evaluator.h"
#include "sql/joins/filtered_scan.h"
#include "sql/joins/join_plan.h"

namespace varve::sql {

class Aggregation {
 public:
  explicit Aggregation(std::span<const JoinAggregate> aggregates)
      : aggregates_(aggregates), states_(aggregates.size()) {}

  // Errors: LeaveToGeneralEngine.
  absl::Status Add(const JoinedBatch& rows, BatchEvaluator* evaluator, JoinRun* run);
  // By their places in the plan.
  Row Results() const;

 private:
  struct State {
    int64_t count = 0;  // of values that are not NULL
    int128_t sum = 0;
    Row extreme = Row(1);
    std::string text;
  };

  std::span<const JoinAggregate> aggregates_;
  std::vector<State> states_;
};

// The rows of a source with aggregates: one for each value of its key. A null scan has none.
absl::StatusOr<SourceRows> ReadGroups(const JoinSource& source, FilteredScan* scan, JoinRun* run);

}  // namespace varve::sql
