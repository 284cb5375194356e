// The rows that a join has read, and the evaluation of its expressions over them.
//
// Thread-safety: one thread. Ownership: an evaluator borrows the plan, the constants and the rows.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/column_batch.h"
#include "base/row.h"
#include "lake/pruning/statistics_condition.h"
#include "sql/joins/join_plan.h"
#include "sql/joins/key_index.h"

namespace varve::sql {

// In place of a row of a source: the NULLs of a left join without a partner.
inline constexpr uint32_t kNoPartner = std::numeric_limits<uint32_t>::max();

// About what it takes in memory.
inline size_t BytesOfColumn(const ColumnVector& values) {
  return values.size() * (1 + sizeof(int64_t)) + values.heap_size();
}

inline size_t BytesOfRows(const ColumnBatch& batch) {
  size_t bytes = batch.num_rows();
  for (size_t i = 0; i < batch.num_columns(); ++i) bytes += BytesOfColumn(batch.column(i));
  return bytes;
}

struct SourceRows {
  ColumnBatch batch;
  std::vector<size_t> slot_of;  // by column of the table: its place in the batch, if it was read
  KeyIndex index;               // valid while the batch is unchanged
  ColumnBatch aggregates;       // of a source with any: by row, and last those of no rows

  const ColumnVector& column(size_t of_table) const { return batch.column(slot_of[of_table]); }
  Datum at(size_t of_table, uint32_t row) const {
    return row == kNoPartner ? Datum() : column(of_table).at(row);
  }
  // The table's columns that the batch has, in its order.
  void SetColumns(std::span<const size_t> columns);
  void BuildIndex(std::span<const JoinKey> keys);
};

// The status that hands a query over to the general engine.
absl::Status LeaveToGeneralEngine(std::string_view reason);

// Runs a scalar subquery, and sets `place` of `values` if it has a row.
absl::Status ReadOnlyValue(const GeneralQuery& subquery, const Row& parameters,
                           const std::function<bool()>& cancelled, Row* values, size_t place);

// The values of the plan's constants. Without `parameters`, only its literals are checked.
absl::StatusOr<Row> EvaluateConstants(const JoinPlan& plan, const Row* parameters);

// The commonest cast of a bound.
inline bool ReadsInteger(const JoinExpression& cast) {
  const Oid from = cast.operands.front().type.oid;
  return (cast.type.oid == kInt8Oid || cast.type.oid == kInt4Oid) &&
         (from == kVarcharOid || from == kTextOid);
}
// nullopt: the text needs the whole cast.
inline std::optional<int64_t> ReadPlainInteger(std::string_view text, Oid type) {
  const bool is_negative = text.starts_with('-');
  text.remove_prefix(is_negative ? 1 : 0);
  if (text.empty() || text.size() > std::numeric_limits<uint64_t>::digits10) return std::nullopt;
  uint64_t magnitude = 0;
  for (const char digit : text) {
    if (digit < '0' || digit > '9') return std::nullopt;
    magnitude = magnitude * 10 + (digit - '0');
  }
  if (magnitude > (type == kInt8Oid ? INT64_MAX : INT32_MAX)) return std::nullopt;
  return static_cast<int64_t>(magnitude) * (is_negative ? -1 : 1);
}

// As SQL compares two values of a type.
ValueOrder OrderOfValues(Oid type, const Datum& a, const Datum& b);

class JoinEvaluator {
 public:
  JoinEvaluator(const JoinPlan& plan, const Row& constants, std::span<const SourceRows> sources)
      : plan_(plan), constants_(constants), sources_(sources), current_(sources.size()) {}

  // The row of each source that columns are taken from.
  std::vector<uint32_t>& current() { return current_; }
  // From now on, those of the plan's aggregates.
  void SetAggregates(const ColumnBatch* values) { aggregates_ = values; }
  // Whether a cast or a calculation has failed. Its value was NULL.
  bool has_failed() const { return has_failed_; }

  // Bytes may point into `scratch`.
  Datum ValueOf(const JoinExpression& expression, std::string* scratch);
  bool IsTrue(const JoinExpression& condition) { return Test(condition) == true; }
  // Requires: it does not depend on a row.
  Outcomes OutcomeOfConstant(const JoinExpression& condition);
  // The value that `name = value` gives an integer column. nullopt: the filter is another one.
  std::optional<int64_t> EquatedBy(const JoinExpression& filter, std::string_view name);
  // How an expression compares with another if every column in them has this value.
  ValueOrder OrderFor(const Datum& value, const JoinExpression& left, const JoinExpression& right);

  const Datum& ValueOfConstant(const JoinExpression& constant) const {
    return constants_[constant.index];
  }
  // The constants of kAnyBetween, ascending, without NULLs.
  std::vector<const JoinExpression*> SortedListOf(const JoinExpression& condition) const;
  // Of IN, for a value that the source lacks.
  Outcomes OutcomeOfNonMember(size_t source, bool is_null) const;

 private:
  // Entries of the source's index that may have the keys of the current rows, and whether one of
  // these has.
  std::span<const int64_t> CandidatesOf(size_t source) const;
  bool HasKeys(size_t source, uint32_t row) const;
  Datum ColumnValue(JoinColumn place) const {
    return sources_[place.source].at(place.column, current_[place.source]);
  }
  std::optional<bool> Test(const JoinExpression& condition);
  std::optional<bool> TestMember(size_t source) const;
  std::optional<bool> TestAnyBetween(const JoinExpression& condition);
  ValueOrder Compare(const JoinExpression& left, const JoinExpression& right);
  Datum Cast(const JoinExpression& cast, std::string* scratch);
  Datum Calculate(const JoinExpression& calculation, std::string* scratch);

  const JoinPlan& plan_;
  const Row& constants_;
  std::span<const SourceRows> sources_;
  std::vector<uint32_t> current_;
  const ColumnBatch* aggregates_ = nullptr;
  const Datum* every_column_ = nullptr;  // during OrderFor
  bool has_failed_ = false;
};

}  // namespace varve::sql
