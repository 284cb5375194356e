#include "sql/joins/aggregation.h"

#include <algorithm>
#include <array>
#include <cassert>

#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "base/text.h"

namespace varve::sql {

using AggregateKind = JoinPlan::Aggregate::Function;

namespace {

// Returns how many are not NULL.
template <typename Visit>
int64_t ForEachValue(const SelectedValues& values, const Aggregation::Run& run,
                     const Visit& visit) {
  int64_t count = 0;
  for (size_t i = run.first, end = i + run.size; i < end; ++i) {
    if (values.is_null(i)) continue;
    visit(i);
    ++count;
  }
  return count;
}

// Where the rows end that have the key of row `first`.
uint32_t EndOfRun(const ColumnVector& keys, uint32_t first) {
  const std::span<const int64_t> values = keys.int64s();
  const std::span<const uint8_t> nulls = keys.nulls();
  if (first == 0 && keys.IsConstant()) return values.size();
  uint32_t end = first + 1;
  while (end < values.size() && values[end] == values[first] && nulls[end] == nulls[first]) ++end;
  return end;
}

}  // namespace

uint32_t Aggregation::AddGroup() {
  states_.resize(states_.size() + aggregates_.size());
  return groups_++;
}

Aggregation::State& Aggregation::StateOf(const Run& run, size_t aggregate) {
  assert(run.group < groups_ && aggregate < aggregates_.size());
  return states_[run.group * aggregates_.size() + aggregate];
}

void Aggregation::AddSums(size_t aggregate, const SelectedValues& values,
                          std::span<const Run> runs) {
  const bool is_whole = SelectsAll(values.rows, values.column->size());
  for (const Run& run : runs) {
    State& state = StateOf(run, aggregate);
    if (is_whole) {
      const ColumnVector::Total total = values.column->TotalOf(run.first, run.size);
      state.count += static_cast<int64_t>(total.count);
      state.sum += total.sum;
      continue;
    }
    int128_t sum = 0;  // a member would be written for each row
    state.count += ForEachValue(values, run, [&](size_t i) { sum += values.int64_at(i); });
    state.sum += sum;
  }
}

void Aggregation::AddExtremes(size_t aggregate, const SelectedValues& values,
                              std::span<const Run> runs) {
  const Oid type = aggregates_[aggregate].type.oid;
  const ValueOrder worse = aggregates_[aggregate].function == AggregateKind::kMin
                               ? ValueOrder::kGreater
                               : ValueOrder::kLess;
  for (const Run& run : runs) {
    State& state = StateOf(run, aggregate);
    Datum best = state.count > 0 ? state.extreme[0] : Datum();
    state.count += ForEachValue(values, run, [&](size_t i) {
      if (OrderOfValues(type, values.at(i), best) != worse) best = values.at(i);
    });
    state.extreme = Row(std::span(&best, 1));
  }
}

absl::StatusOr<size_t> Aggregation::AddTexts(size_t aggregate, const SelectedValues& values,
                                             const SelectedValues& separators,
                                             std::span<const Run> runs) {
  size_t bytes = 0;
  for (const Run& run : runs) {
    State& state = StateOf(run, aggregate);
    ForEachValue(values, run, [&](size_t i) {
      if (std::max(bytes, state.text.size()) > kOwnJoinBytes) return;
      const size_t before = state.text.size();
      if (state.count++ > 0 && !separators.is_null(i)) state.text += separators.at(i).bytes();
      state.text += values.at(i).bytes();
      bytes += state.text.size() - before;
    });
    if (std::max(bytes, state.text.size()) > kOwnJoinBytes)
      return LeaveToGeneralEngine("a text is too long");
  }
  return bytes;
}

absl::Status Aggregation::Add(const JoinedBatch& rows, std::span<const Run> runs,
                              BatchEvaluator* evaluator, JoinRun* run) {
  assert(
      std::ranges::all_of(runs, [&](const Run& one) { return one.first + one.size <= rows.size; }));
  size_t bytes = 0;
  for (size_t place = 0; place < aggregates_.size(); ++place) {
    const JoinPlan::Aggregate& aggregate = aggregates_[place];
    if (aggregate.arguments.empty()) {
      for (const Run& one : runs) StateOf(one, place).count += one.size;
      continue;
    }
    const SelectedValues values = evaluator->ValuesOf(aggregate.arguments.front(), rows);
    if (aggregate.arguments.size() == 1 && IsSurelyAllNull(*values.column, rows.size)) continue;
    switch (aggregate.function) {
      case AggregateKind::kCount:
        for (const Run& one : runs)
          StateOf(one, place).count += ForEachValue(values, one, [](size_t) {});
        break;
      case AggregateKind::kSum: AddSums(place, values, runs); break;
      case AggregateKind::kMin:
      case AggregateKind::kMax: AddExtremes(place, values, runs); break;
      case AggregateKind::kStringAgg: {
        const SelectedValues separators = evaluator->ValuesOf(aggregate.arguments.back(), rows);
        VARVE_ASSIGN_OR_RETURN(const size_t added, AddTexts(place, values, separators, runs));
        bytes += added;
      }
    }
  }
  return run->Hold(bytes);
}

ColumnBatch Aggregation::Results() const {
  std::vector<PhysicalType> types(aggregates_.size());
  std::ranges::transform(aggregates_, types.begin(),
                         [](const JoinAggregate& one) { return PhysicalOf(one.type); });
  ColumnBatch results(types);
  for (size_t i = 0; i < states_.size(); ++i) {
    const State& state = states_[i];
    const JoinPlan::Aggregate& aggregate = aggregates_[i % aggregates_.size()];
    ColumnVector& column = results.mutable_column(i % aggregates_.size());
    if (aggregate.function == AggregateKind::kCount) {
      column.AppendInt64(state.count);
    } else if (state.count == 0) {
      column.Append(Datum());
    } else if (aggregate.function == AggregateKind::kStringAgg) {
      column.Append(Datum::Bytes(state.text));
    } else if (aggregate.function != AggregateKind::kSum) {
      column.Append(state.extreme[0]);
    } else if (aggregate.type.oid == kNumericOid) {
      column.Append(Datum::Bytes(ToText(TypeKind::kInt128, Datum::Int128(state.sum))));
    } else {
      // A join has too few rows for a sum of int4 to leave the range.
      column.AppendInt64(static_cast<int64_t>(state.sum));
    }
  }
  results.SetNumRows(groups_);
  return results;
}

absl::StatusOr<SourceRows> ReadGroups(const JoinSource& source, FilteredScan* scan, JoinRun* run) {
  assert(source.keys.size() == 1 && !source.aggregates.empty());
  constexpr size_t kBytesOfAggregate = 256;
  const size_t key = source.keys.front().column;
  SourceRows rows{.batch = ColumnBatch(std::array{PhysicalType::kInt64})};
  rows.SetColumns({&key, 1});
  Aggregation aggregation(source.aggregates);
  absl::flat_hash_map<int64_t, uint32_t> groups;
  std::vector<Aggregation::Run> runs;
  while (scan != nullptr) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, scan->Next());
    if (!has_rows) break;
    const ColumnVector& keys = scan->current().column(key);
    const size_t groups_before = groups.size();
    runs.clear();
    for (uint32_t first = 0, end = 0; first < keys.size(); first = end) {
      end = EndOfRun(keys, first);
      if (keys.is_null(first)) continue;
      const auto [group, is_new] = groups.try_emplace(keys.int64s()[first]);
      if (is_new) {
        group->second = aggregation.AddGroup();
        rows.batch.mutable_column(0).AppendInt64(group->first);
      }
      runs.push_back({.group = group->second, .first = first, .size = end - first});
    }
    VARVE_RETURN_IF_ERROR(
        run->Hold((groups.size() - groups_before) * source.aggregates.size() * kBytesOfAggregate));
    VARVE_RETURN_IF_ERROR(
        aggregation.Add(scan->AsJoined(SelectAll(keys.size())), runs, &scan->evaluator(), run));
  }
  rows.batch.SetNumRows(groups.size());
  aggregation.AddGroup();  // of no rows
  rows.aggregates = aggregation.Results();
  return rows;
}

}  // namespace varve::sql
