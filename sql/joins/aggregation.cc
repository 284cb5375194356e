#include "sql/joins/aggregation.h"

#include "base/text.h"

namespace varve::sql {

using AggregateKind = JoinPlan::Aggregate::Function;

void Aggregation::Add(JoinEvaluator* evaluator) {
  for (size_t i = 0; i < states_.size(); ++i) {
    const JoinPlan::Aggregate& aggregate = plan_.aggregates[i];
    const Datum value = aggregate.arguments.empty()
                            ? Datum::Bool(true)
                            : evaluator->ValueOf(aggregate.arguments.front(), &scratch_);
    if (value.is_null()) continue;
    State& state = states_[i];
    const bool is_first = state.count++ == 0;
    switch (aggregate.function) {
      case AggregateKind::kCount: break;
      case AggregateKind::kSum: state.sum += value.int64_value(); break;
      case AggregateKind::kMin:
      case AggregateKind::kMax: {
        const ValueOrder worse =
            aggregate.function == AggregateKind::kMin ? ValueOrder::kGreater : ValueOrder::kLess;
        if (OrderOfValues(aggregate.type.oid, value, state.extreme[0]) != worse) {
          state.extreme.Set(0, value);
        }
        break;
      }
      case AggregateKind::kStringAgg: {
        std::string scratch;
        const Datum separator = evaluator->ValueOf(aggregate.arguments.back(), &scratch);
        if (!is_first && !separator.is_null()) state.text += separator.bytes();
        state.text += value.bytes();
      }
    }
  }
}

Row Aggregation::Results() const {
  Row results(states_.size());
  for (size_t i = 0; i < states_.size(); ++i) {
    const JoinPlan::Aggregate& aggregate = plan_.aggregates[i];
    const State& state = states_[i];
    if (aggregate.function == AggregateKind::kCount) {
      results.Set(i, Datum::Int64(state.count));
    } else if (state.count == 0) {
      continue;
    } else if (aggregate.function == AggregateKind::kStringAgg) {
      results.SetBytes(i, state.text);
    } else if (aggregate.function != AggregateKind::kSum) {
      results.Set(i, state.extreme[0]);
    } else if (aggregate.type.oid == kNumericOid) {
      results.SetBytes(i, ToText(TypeKind::kInt128, Datum::Int128(state.sum)));
    } else {
      // A join has too few rows for a sum of int4 to leave the range.
      results.Set(i, Datum::Int64(static_cast<int64_t>(state.sum)));
    }
  }
  return results;
}

size_t Aggregation::held_bytes() const {
  size_t bytes = 0;
  for (const State& state : states_) bytes += state.text.size();
  return bytes;
}

}  // namespace varve::sql
