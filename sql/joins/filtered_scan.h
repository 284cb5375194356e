// Reads one source of a join, and applies what its table's scan cannot.
//
// Thread-safety: one thread. Ownership: borrows the run.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/id_set.h"
#include "sql/joins/batch_evaluator.h"
#include "sql/joins/join_run.h"

namespace varve::sql {

// A scan gets more keys than this as a range.
inline constexpr size_t kMostListedKeys = 4096;

// A column of a source, and the only values of it that can find a partner, ascending.
struct WantedKeys {
  size_t column = 0;
  std::vector<int64_t> values;
};

// Restricts a scan to the keys, or to their range. Requires: there is one.
void AddTermsOf(const WantedKeys& keys, std::vector<Term>* terms);

// What a scan of the source can do of its filters.
struct SourceScan {
  TableScan scan;                              // without columns
  std::vector<const JoinExpression*> filters;  // that remain to be tested
  bool is_empty = false;
};
SourceScan ScanOfSource(const JoinPlan& plan, size_t source, const Row& parameters,
                        const Row& constants);

class FilteredScan {
 public:
  // `rows`: of `planned.scan`, which has the terms and columns of `wanted` and of its filters.
  FilteredScan(const JoinRun& run, size_t source, const SourceScan& planned,
               std::span<const WantedKeys> wanted, std::unique_ptr<BatchReader> rows);

  // Moves to the next batch that has a row. Errors: also LeaveToGeneralEngine.
  absl::StatusOr<bool> Next();
  const SourceRows& current() const { return sources_.back(); }
  // Of the current batch.
  BatchEvaluator& evaluator() { return evaluator_; }
  JoinedBatch AsJoined(Selection rows) const;
  size_t scanned_rows() const { return scanned_rows_; }

 private:
  const std::unique_ptr<BatchReader> rows_;
  const std::vector<const JoinExpression*> filters_;
  std::vector<std::pair<size_t, IdSet>> unlisted_keys_;  // by column
  std::vector<SourceRows> sources_;                      // only the last has rows
  BatchEvaluator evaluator_;
  size_t scanned_rows_ = 0;
};

}  // namespace varve::sql
