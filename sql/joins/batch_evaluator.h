// Evaluates the expressions of a join for many rows at once. What has no loop of its own here goes
// row by row through JoinEvaluator. As there, an operand is evaluated only where it is needed.
//
// Thread-safety: one thread. Ownership: borrows the plan, the constants and the rows.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "base/column_batch.h"
#include "sql/joins/join_rows.h"
#include "sql/joins/sorted_search.h"

namespace varve::sql {

using Selection = std::vector<uint32_t>;

// 0, 1, …
Selection SelectAll(size_t rows);
bool SelectsAll(std::span<const uint32_t> rows, size_t count);
// values[selection[0]], values[selection[1]], …
Selection Gather(std::span<const uint32_t> values, std::span<const uint32_t> selection);

// Looks only where that costs less than to copy so many rows.
bool IsSurelyAllNull(const ColumnVector& column, size_t rows);

// Appends those rows of the column. kNoPartner stands for NULL.
void AppendRows(const ColumnVector& column, std::span<const uint32_t> rows, ColumnVector* values);

// Rows of a join, each as a row number of every source that is joined so far.
struct JoinedBatch {
  size_t size = 0;
  std::vector<Selection> rows;  // by source; empty if it is not joined

  JoinedBatch Select(std::span<const uint32_t> selection) const;
};

// Some rows of a column, in any order. kNoPartner stands for NULL.
struct SelectedValues {
  const ColumnVector* column = nullptr;
  std::span<const uint32_t> rows;
  std::unique_ptr<ColumnVector> computed;  // owns `column`, unless a source does
  Selection own_rows;                      // owns `rows`, unless the joined batch does

  void SetRows(Selection selection) { rows = own_rows = std::move(selection); }
  bool is_null(size_t i) const { return rows[i] == kNoPartner || column->is_null(rows[i]); }
  Datum at(size_t i) const { return rows[i] == kNoPartner ? Datum() : column->at(rows[i]); }
  int64_t int64_at(size_t i) const { return column->int64s()[rows[i]]; }
  void AppendTo(ColumnVector* values) const { AppendRows(*column, rows, values); }
};

// Finds the rows of a source that have the keys of joined rows.
class PartnerSearch {
 public:
  PartnerSearch(const JoinSource& source, const SourceRows& rows, std::vector<SelectedValues> keys);

  // Calls `visit` for the partners of the i-th keys, until that returns false.
  template <typename Visit>
  void ForEach(size_t i, const Visit& visit) {
    int64_t hash = 0;
    for (const SelectedValues& key : keys_) {
      if (key.is_null(i)) return;
      hash = HashWithKey(hash, key.int64_at(i));
    }
    for (const int64_t& found : hashes_.From(hash)) {
      const uint32_t row = index_.RowOf(&found);
      if (found != hash || ((keys_.size() == 1 || HasKeys(row, i)) && !visit(row))) return;
    }
  }

  // Sets the partner of all keys that have one. Requires: none has a second.
  void FindFirst(std::span<uint32_t> partners);

 private:
  bool HasKeys(uint32_t row, size_t i) const;

  std::vector<SelectedValues> keys_;
  std::vector<const ColumnVector*> columns_;  // the source's, by key
  const KeyIndex& index_;
  SortedSearch<int64_t> hashes_;
};

class BatchEvaluator {
 public:
  BatchEvaluator(const JoinPlan& plan, const Row& constants, std::span<const SourceRows> sources)
      : plan_(plan), sources_(sources), by_row_(plan, constants, sources) {}

  JoinEvaluator& by_row() { return by_row_; }

  // Valid while the sources keep their batches, and `batch` its rows.
  SelectedValues ValuesOf(const JoinExpression& expression, const JoinedBatch& batch);
  // Keeps the rows of `selection` for which the condition is true. Requires: it ascends.
  void Filter(const JoinExpression& condition, const JoinedBatch& batch, Selection* selection);
  PartnerSearch PartnersIn(size_t source, const JoinedBatch& batch) const;

 private:
  using Truths = std::vector<Outcomes>;  // a single outcome for each row

  SelectedValues ValuesOf(JoinColumn column, const JoinedBatch& batch) const;
  SelectedValues ValuesByRow(const JoinExpression& expression, const JoinedBatch& batch);
  SelectedValues ValuesOfIntegerCast(const JoinExpression& cast, const JoinedBatch& batch);
  SelectedValues ValuesOfCase(const JoinExpression& choice, const JoinedBatch& batch);
  SelectedValues ValuesOfComputed(const JoinExpression& computed, const JoinedBatch& batch);

  Truths Test(const JoinExpression& condition, const JoinedBatch& batch);
  Truths Test(const JoinExpression& condition, const JoinedBatch& batch, const Selection& rows);
  Truths TestConnective(const JoinExpression& condition, const JoinedBatch& batch);
  Truths TestMembers(size_t source, const JoinedBatch& batch);
  Truths TestAnyBetween(const JoinExpression& condition, const JoinedBatch& batch);

  const JoinPlan& plan_;
  const std::span<const SourceRows> sources_;
  JoinEvaluator by_row_;
  std::map<const JoinExpression*, std::vector<const JoinExpression*>> sorted_lists_;
};

}  // namespace varve::sql
