// A condition about one row of ducklake_file_column_stats, and the files that it rejects.
//
// Unlike prune.h, which reads bounds as values of the column's type, this follows a query's own
// reading of their texts, errors included. Typed keys (tiers/statistics_keys.h) stand in for a text
// only where the text is exactly what its key prints as, and the query orders such texts as their
// keys are ordered. The smallest and largest key then decide a whole pack.
//
// Thread-safety: value types and a free function. Ownership: a condition owns its operands.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/datum.h"
#include "base/type.h"
#include "catalog/read_view.h"
#include "lake/file_verdicts.h"
#include "relations/predicate.h"

namespace varve {

// A set of what evaluating a condition can come to.
using Outcomes = uint8_t;
namespace outcome {
inline constexpr Outcomes kTrue = 1;
inline constexpr Outcomes kFalse = 2;
inline constexpr Outcomes kNull = 4;
inline constexpr Outcomes kError = 8;
inline constexpr Outcomes kAnyValue = kTrue | kFalse | kNull;
inline constexpr Outcomes kAny = kAnyValue | kError;
}  // namespace outcome

// How a value compares with another.
enum class ValueOrder : uint8_t { kLess, kEqual, kGreater, kNull, kError };
// Requires: `op` has two operands.
Outcomes OutcomeOf(ValueOrder order, Comparison op);

struct StatisticsCondition {
  // AND and OR evaluate their operands in order, until one decides.
  enum class Kind : uint8_t { kConstant, kAnd, kOr, kNot, kIsTrue, kIsNull, kCompare };
  Kind kind = Kind::kConstant;
  Outcomes outcomes = outcome::kAny;  // kConstant
  std::vector<StatisticsCondition> operands;
  size_t column = 0;  // kIsNull, kCompare: in the relation

  // kCompare: f(column) op constant.
  Comparison op = Comparison::kEqual;
  std::function<ValueOrder(const Datum& value)> order;  // of f(value) and the constant
  // Whether f keeps the order of finite values of the type, and succeeds between two for which it
  // does. For min_value and max_value, f gets the texts of those values.
  std::function<bool(const Type& type)> keeps_order;
};

struct JudgedStatistics {
  uint64_t packs_skipped = 0;  // decided without reading bounds
  uint64_t packs_read = 0;
  uint64_t rows_by_text = 0;
};

// Adds a verdict for every row of statistics of the column. A file with several rows may match.
// nullopt: the verdicts must not be used, because the condition may raise an error for some row or
// the tiers do not answer; `may_fail` is set in the first case. Requires: files->Start() was
// called.
std::optional<JudgedStatistics> JudgeStatistics(const ReadView& view, int64_t table_id,
                                                int64_t column_id,
                                                const StatisticsCondition& condition,
                                                FileVerdicts* files, bool* may_fail = nullptr);

}  // namespace varve
