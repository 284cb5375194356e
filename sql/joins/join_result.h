// The rows that a join has found and not returned yet, as row numbers of its sources. Their values
// are copied only on the way out, and not at all where a whole batch of the first source is
// returned.
//
// Thread-safety: one thread. Ownership: borrows the plan and the sources.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "sql/joins/batch_evaluator.h"
#include "sql/joins/column_pieces.h"

namespace varve::sql {

// Sorts row numbers of `keys`. Equal rows keep their order.
void SortByKey(const JoinOrder& by, const ColumnVector& keys, Selection* order);

// What one batch of the first source adds to the result.
struct ResultPart {
  ColumnBatch first_source;
  JoinedBatch joined;
  std::vector<std::shared_ptr<ColumnVector>> computed;  // by output; null for a stored column
  // Set by JoinResult, which then drops the row numbers of the first source: they are 0, 1, …
  bool has_whole_batch = false;
};

class JoinResult {
 public:
  JoinResult(const JoinPlan& plan, std::span<const SourceRows> sources);

  bool empty() const { return parts_.empty(); }
  // Requires: it has a row; Sort was not called.
  void Add(ResultPart part);
  // `keys`: those of the plan's order, for all rows as they were added. Equal rows keep their
  // order.
  void Sort(std::span<const ColumnVector> keys, size_t offset, size_t limit);
  // false: it is empty.
  bool Next(ColumnBatch* batch);

 private:
  const ColumnVector& ColumnOf(const ResultPart& part, size_t output) const;
  void TakeFirstPart(ColumnBatch* batch);
  void FindPieces();
  // Locates the next `count` rows of the order, and renumbers them by their place in the answer.
  std::vector<PieceRow> LocateSortedRows(size_t count);
  void GatherSortedRows();
  void TakeSortedRows(ColumnBatch* batch);

  const JoinPlan& plan_;
  const std::span<const SourceRows> sources_;
  std::vector<PhysicalType> types_;
  std::deque<ResultPart> parts_;
  size_t next_ = 0;  // in the first part, or in `order_`
  // After Sort. Rows are numbered through all parts; before `gathered_`, in `unsorted_`.
  Selection order_;
  size_t gathered_ = 0;
  std::vector<std::shared_ptr<ColumnVector>> unsorted_;  // shared with the batches returned
  // By output, with a piece for each part. nullopt: it is a column of a later source.
  std::vector<std::optional<ColumnPieces>> pieces_;
};

}  // namespace varve::sql
