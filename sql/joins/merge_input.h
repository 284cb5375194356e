// The input of a merge join of two sources: each batch of the second one, with the rows of the
// first whose keys fall within it. So the second is never held whole.
//
// Thread-safety: one thread. Ownership: borrows the plan.
#pragma once

#include <cstddef>
#include <memory>
#include <span>

#include "absl/status/statusor.h"
#include "sql/joins/filtered_scan.h"

namespace varve::sql {

class MergeInput {
 public:
  // Whether the plan allows it, if the first source's keys do.
  static bool Suits(const JoinPlan& plan);
  // Whether they ascend strictly, without NULL.
  static bool HasOrderedKeys(std::span<const ColumnVector* const> parts);

  // Requires: both of those hold; `second` comes in key order and cannot fail in a filter.
  MergeInput(const JoinPlan& plan, SourceRows first, std::unique_ptr<FilteredScan> second);

  // false: all rows of the first source were given. One whose partners lie in several batches is
  // given with each.
  absl::StatusOr<bool> Next(ColumnBatch* first, SourceRows* second);

 private:
  // Reads its next batch, and finds the `keys` of the first source that go with it.
  absl::Status ReadSecond(std::span<const int64_t> keys, SourceRows* second);

  const std::span<const JoinKey> keys_;
  const SourceRows first_;
  std::unique_ptr<FilteredScan> second_;  // null at its end
  // The rows of the first source that are still to be given with that batch.
  size_t next_ = 0;
  size_t end_ = 0;
};

}  // namespace varve::sql
