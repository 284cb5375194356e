// Restates a plan's conditions for a file that has one row of statistics of a column.
//
// Thread-safety: one thread. Ownership: its conditions refer to it and to the plan.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "lake/pruning/statistics_condition.h"
#include "sql/joins/join_plan.h"
#include "sql/joins/join_rows.h"

namespace varve::sql {

// A source that has, for each file, its row of statistics of one column.
struct DescribedColumn {
  int64_t column_id = 0;
  std::vector<const JoinExpression*> filters;  // but those that choose the table and the column
};
using DescribedColumns = std::map<size_t, DescribedColumn>;  // by source

class RestatedCondition {
 public:
  RestatedCondition(const JoinPlan* plan, const Row* constants, const DescribedColumns* described,
                    int64_t column_id);
  RestatedCondition(const RestatedCondition&) = delete;
  RestatedCondition& operator=(const RestatedCondition&) = delete;

  const StatisticsCondition& get() const { return condition_; }
  // Whether a part that may be about statistics was not understood.
  bool has_unknown_part() const { return has_unknown_part_; }

 private:
  bool Describes(size_t source) const;
  StatisticsCondition Restate(const JoinExpression& condition);
  StatisticsCondition RestateFilters(size_t source);
  StatisticsCondition RestateMember(size_t source);
  StatisticsCondition RestateAnyBetween(const JoinExpression& condition);
  // Without computed columns and CASE, and with conditions in place of their values.
  std::optional<StatisticsCondition> Decompose(const JoinExpression& test);
  StatisticsCondition RestateWith(const JoinExpression& test, const JoinExpression& part,
                                  const JoinExpression& replacement);
  StatisticsCondition RestateLeaf(const JoinExpression& test);
  void SetOperands(const JoinExpression& value, const JoinExpression& other,
                   std::string_view column, StatisticsCondition* comparison);
  StatisticsCondition Unknown(const JoinExpression& condition);

  const JoinPlan& plan_;
  const DescribedColumns& described_;
  const int64_t column_id_;
  JoinEvaluator evaluator_;
  std::deque<JoinExpression> rewritten_;
  std::deque<JoinExpression> ends_of_ranges_;
  bool has_unknown_part_ = false;
  StatisticsCondition condition_;
};

}  // namespace varve::sql
