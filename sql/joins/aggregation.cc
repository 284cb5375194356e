#include "sql/joins/aggregation.h"

#include <array>
#include <cassert>
#include <cstring>
#include <numeric>
#include <utility>

#include "absl/container/btree_map.h"
#include "base/status.h"
#include "base/text.h"

namespace varve::sql {

using AggregateKind = JoinPlan::Aggregate::Function;

namespace {

// Returns how many are not NULL.
template <typename Visit>
int64_t ForEachValue(const SelectedValues& values, const Visit& visit) {
  int64_t count = 0;
  const std::span<const uint8_t> nulls = values.column->nulls();
  if (nulls.size() <= values.rows.size() &&
      (nulls.empty() || std::memchr(nulls.data(), 0, nulls.size()) == nullptr))
    return 0;
  for (size_t i = 0; i < values.rows.size(); ++i) {
    if (values.is_null(i)) continue;
    visit(i);
    ++count;
  }
  return count;
}

bool IsWholeColumnWithoutNulls(const SelectedValues& values) {
  const std::span<const uint8_t> nulls = values.column->nulls();
  return !nulls.empty() && SelectsAll(values.rows, nulls.size()) &&
         std::memchr(nulls.data(), 1, nulls.size()) == nullptr;
}

// Sums in a form that vector instructions have: unsigned values modulo 2^64, and their upper
// halves.
int128_t SumOf(std::span<const int64_t> values) {
  assert(values.size() <= INT32_MAX);
  constexpr uint64_t kBias = uint64_t{1} << 63;
  uint64_t wrapped = 0;
  uint64_t high = 0;
  for (const int64_t value : values) {
    const uint64_t biased = static_cast<uint64_t>(value) ^ kBias;
    wrapped += biased;
    high += biased >> 32;
  }
  return (int128_t{high} << 32) + (wrapped - (high << 32)) - int128_t{kBias} * values.size();
}

}  // namespace

absl::Status Aggregation::Add(const JoinedBatch& rows, BatchEvaluator* evaluator, JoinRun* run) {
  size_t bytes = 0;
  for (size_t place = 0; place < states_.size(); ++place) {
    const JoinPlan::Aggregate& aggregate = aggregates_[place];
    State& state = states_[place];
    if (aggregate.arguments.empty()) {
      state.count += static_cast<int64_t>(rows.size);
      continue;
    }
    const SelectedValues values = evaluator->ValuesOf(aggregate.arguments.front(), rows);
    switch (aggregate.function) {
      case AggregateKind::kCount: state.count += ForEachValue(values, [](size_t) {}); break;
      case AggregateKind::kSum: {
        if (IsWholeColumnWithoutNulls(values)) {
          state.count += std::ssize(values.rows);
          state.sum += SumOf(values.column->int64s());
          break;
        }
        int128_t sum = 0;  // a member would be written for each row
        state.count += ForEachValue(values, [&](size_t i) { sum += values.int64_at(i); });
        state.sum += sum;
        break;
      }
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
          if (state.text.size() > kOwnJoinBytes) return;
          const size_t before = state.text.size();
          if (state.count++ > 0 && !separators.is_null(i)) state.text += separators.at(i).bytes();
          state.text += values.at(i).bytes();
          bytes += state.text.size() - before;
        });
        if (state.text.size() > kOwnJoinBytes) return LeaveToGeneralEngine("a text is too long");
      }
    }
  }
  return run->Hold(bytes);
}

Row Aggregation::Results() const {
  Row results(states_.size());
  for (size_t i = 0; i < states_.size(); ++i) {
    const JoinPlan::Aggregate& aggregate = aggregates_[i];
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

absl::StatusOr<SourceRows> ReadGroups(const JoinSource& source, FilteredScan* scan, JoinRun* run) {
  assert(source.keys.size() == 1 && !source.aggregates.empty());
  constexpr size_t kBytesOfAggregate = 256;
  const size_t key = source.keys.front().column;
  absl::btree_map<int64_t, Aggregation> groups;  // keys mostly ascend
  while (scan != nullptr) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, scan->Next());
    if (!has_rows) break;
    const std::span<const int64_t> keys = scan->current().column(key).int64s();
    const std::span<const uint8_t> nulls = scan->current().column(key).nulls();
    const bool has_one_key = std::equal(keys.begin() + 1, keys.end(), keys.begin()) &&
                             std::equal(nulls.begin() + 1, nulls.end(), nulls.begin());
    for (uint32_t first = 0, end = has_one_key ? keys.size() : 0; first < keys.size();
         first = end) {
      while (end < keys.size() && keys[end] == keys[first] && nulls[end] == nulls[first]) ++end;
      if (nulls[first] != 0) continue;
      const auto [group, is_new] = groups.try_emplace(keys[first], source.aggregates);
      if (is_new) VARVE_RETURN_IF_ERROR(run->Hold(kBytesOfAggregate * source.aggregates.size()));
      Selection rows(end - first);
      std::iota(rows.begin(), rows.end(), first);
      VARVE_RETURN_IF_ERROR(
          group->second.Add(scan->AsJoined(std::move(rows)), &scan->evaluator(), run));
    }
  }
  SourceRows rows{.batch = ColumnBatch(std::array{PhysicalType::kInt64})};
  rows.SetColumns({&key, 1});
  for (const auto& [value, aggregation] : groups) {
    rows.batch.mutable_column(0).AppendInt64(value);
    rows.aggregates.push_back(aggregation.Results());
  }
  rows.batch.SetNumRows(groups.size());
  rows.aggregates.push_back(Aggregation(source.aggregates).Results());
  return rows;
}

}  // namespace varve::sql
