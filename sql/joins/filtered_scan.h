// Reads one source of a join, and applies what its table's scan cannot.
//
// Thread-safety: one thread. Ownership: borrows the run.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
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
void AddTermsOf(size_t column, std::span<const int64_t> keys, std::vector<Term>* terms);

// Splits long lists at their few widest gaps, so that an outlier does not make a scan read all that
// lies between. Requires: there is a key.
std::vector<std::span<const int64_t>> SplitAtGaps(std::span<const int64_t> keys);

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
  // `parts`: disjoint scans with the columns of `planned.scan` and the terms of `wanted`.
  FilteredScan(const JoinRun& run, size_t source, const SourceScan& planned,
               std::span<const WantedKeys> wanted, std::deque<std::unique_ptr<BatchReader>> parts);

  // Moves to the next batch that has a row. Errors: also LeaveToGeneralEngine.
  absl::StatusOr<bool> Next();
  const SourceRows& current() const { return sources_.back(); }
  // Of the current batch.
  BatchEvaluator& evaluator() { return evaluator_; }
  JoinedBatch AsJoined(Selection rows) const;
  size_t scanned_rows() const { return scanned_rows_; }

 private:
  // false: no row of the batch has them.
  bool KeepWantedKeys();

  std::deque<std::unique_ptr<BatchReader>> parts_;  // not empty
  const std::vector<const JoinExpression*> filters_;
  std::vector<std::pair<size_t, IdSet>> unlisted_keys_;  // by column
  Selection found_;                                      // scratch
  std::vector<SourceRows> sources_;                      // only the last has rows
  BatchEvaluator evaluator_;
  size_t scanned_rows_ = 0;
};

}  // namespace varve::sql
