// The aggregates of a join over all its rows, or over those of each group.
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
  // Neighbouring rows of a batch that belong to one group.
  struct Run {
    uint32_t group = 0;
    uint32_t first = 0;
    uint32_t size = 0;
  };

  explicit Aggregation(std::span<const JoinAggregate> aggregates) : aggregates_(aggregates) {}

  // Groups are numbered from 0.
  uint32_t AddGroup();
  // Errors: LeaveToGeneralEngine.
  absl::Status Add(const JoinedBatch& rows, std::span<const Run> runs, BatchEvaluator* evaluator,
                   JoinRun* run);
  // A row for each group, and a column for each aggregate.
  ColumnBatch Results() const;

 private:
  struct State {
    int64_t count = 0;  // of values that are not NULL
    int128_t sum = 0;
    Row extreme;  // one value, unless `count` is 0
    std::string text;
  };

  State& StateOf(const Run& run, size_t aggregate);
  void AddSums(size_t aggregate, const SelectedValues& values, std::span<const Run> runs);
  void AddExtremes(size_t aggregate, const SelectedValues& values, std::span<const Run> runs);
  // Returns how many bytes the texts have gained.
  absl::StatusOr<size_t> AddTexts(size_t aggregate, const SelectedValues& values,
                                  const SelectedValues& separators, std::span<const Run> runs);

  std::span<const JoinAggregate> aggregates_;
  uint32_t groups_ = 0;
  std::vector<State> states_;  // by group, then by aggregate
};

// The rows of a source with aggregates: one for each value of its key. A null scan has none.
absl::StatusOr<SourceRows> ReadGroups(const JoinSource& source, FilteredScan* scan, JoinRun* run);

}  // namespace varve::sql
