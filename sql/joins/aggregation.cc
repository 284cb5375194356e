#include "sql/joins/aggregation.h"

#include "base/text.h"

namespace varve::sql {

using AggregateKind = JoinPlan::Aggregate::Function;

namespace {

// Returns how many are not NULL.
template <typename Visit>
int64_t ForEachValue(const SelectedValues& values, const Visit& visit) {
  int64_t count = 0;
  for (size_t i = 0; i < values.rows.size(); ++i) {
    if (values.is_null(i)) continue;
    visit(i);
    ++count;
  }
  return count;
}

}  // namespace

size_t Aggregation::Add(const JoinedBatch& rows, size_t most_bytes, BatchEvaluator* evaluator) {
  size_t bytes = 0;
  for (size_t place = 0; place < states_.size(); ++place) {
    const JoinPlan::Aggregate& aggregate = plan_.aggregates[place];
    State& state = states_[place];
    if (aggregate.arguments.empty()) {
      state.count += static_cast<int64_t>(rows.size);
      continue;
    }
    const SelectedValues values = evaluator->ValuesOf(aggregate.arguments.front(), rows);
    switch (aggregate.function) {
      case AggregateKind::kCount: state.count += ForEachValue(values, [](size_t) {}); break;
      case AggregateKind::kSum:
        state.count += ForEachValue(values, [&](size_t i) { state.sum += values.int64_at(i); });
        break;
      case AggregateKind::kMin:
      case AggregateKind::kMax: {
        const ValueOrder worse =
            aggregate.function == AggregateKind::kMin ? ValueOrder::kGreater : ValueOrder::kLess;
        Datum best = state.extreme[0];
        state.count += ForEachValue(values, [&](size_t i) {
          if (OrderOfValues(aggregate.type.oid, values.at(i), best) != worse) best = values.at(i);
        });
        state.extreme = Row(std::span(&best, 1));
        break;
      }
      case AggregateKind::kStringAgg: {
        const SelectedValues separators = evaluator->ValuesOf(aggregate.arguments.back(), rows);
        ForEachValue(values, [&](size_t i) {
          if (bytes > most_bytes) return;
          const size_t before = state.text.size();
          if (state.count++ > 0 && !separators.is_null(i)) state.text += separators.at(i).bytes();
          state.text += values.at(i).bytes();
          bytes += state.text.size() - before;
        });
      }
    }
  }
  return bytes;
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

}  // namespace varve::sql
