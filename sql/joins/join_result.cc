#include "sql/joins/join_result.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "base/same_marks.h"
#include "sql/joins/radix_sort.h"

namespace varve::sql {
namespace {

// The client reads one batch while the next is made.
constexpr size_t kMostCopiedRows = 512;
constexpr size_t kMostSharedRows = 8192;
// Sorted rows are gathered from all parts at once, and a visit to a part has its own cost.
constexpr size_t kGatheredRowsPerPart = 256;
constexpr size_t kMostGatheredRows = 16'384;

ColumnShape ShapeOf(const ColumnVector& column) {
  assert(column.size() > 0);
  if (!AreAllSame(column.nulls())) return ColumnShape::kAny;
  if (column.is_null(0) || (column.type() == PhysicalType::kBool && AreAllSame(column.bools())))
    return ColumnShape::kConstant;
  return column.type() == PhysicalType::kInt64 ? ColumnShape::kIntegersWithoutNull
                                               : ColumnShape::kAny;
}

}  // namespace

void SortByKey(const JoinOrder& by, const ColumnVector& keys, Selection* order) {
  auto middle = by.nulls_first ? order->begin() : order->end();
  if (keys.HasNull()) {
    middle = std::stable_partition(order->begin(), order->end(),
                                   [&](uint32_t i) { return keys.is_null(i) == by.nulls_first; });
  }
  const std::span<uint32_t> rows =
      by.nulls_first ? std::span(middle, order->end()) : std::span(order->begin(), middle);
  if (keys.type() == PhysicalType::kInt64)
    return SortByIntegers(keys.int64s(), by.descending, rows);
  const ValueOrder precedes = by.descending ? ValueOrder::kGreater : ValueOrder::kLess;
  std::ranges::stable_sort(rows, [&](uint32_t a, uint32_t b) {
    return OrderOfValues(by.expression.type.oid, keys.at(a), keys.at(b)) == precedes;
  });
}

JoinResult::JoinResult(const JoinPlan& plan, std::span<const SourceRows> sources)
    : plan_(plan), sources_(sources) {
  for (const JoinExpression& output : plan.outputs) types_.push_back(PhysicalOf(output.type));
}

void JoinResult::Add(ResultPart part) {
  assert(part.joined.size > 0 && order_.empty());
  for (size_t source = 1; source < part.joined.rows.size(); ++source) {
    const auto reads = [source](const JoinExpression& output) { return output.Reads(source); };
    if (std::ranges::none_of(plan_.outputs, reads)) part.joined.rows[source] = Selection();
  }
  part.has_whole_batch = !part.joined.rows.empty() && part.joined.size <= kMostSharedRows &&
                         SelectsAll(part.joined.rows.front(), part.first_source.num_rows());
  if (part.has_whole_batch) part.joined.rows.front() = Selection();
  parts_.push_back(std::move(part));
}

void JoinResult::Sort(std::span<const ColumnVector> keys, size_t offset, size_t limit) {
  assert(!keys.empty() && keys.size() == plan_.order.size());
  order_ = SelectAll(keys.front().size());
  for (size_t i = keys.size(); i-- > 0;) SortByKey(plan_.order[i], keys[i], &order_);
  next_ = std::min(offset, order_.size());
  order_.resize(next_ + std::min(limit, order_.size() - next_));
  if (next_ == order_.size()) parts_.clear();
  if (next_ == 0 && SelectsAll(order_, keys.front().size())) order_.clear();
}

bool JoinResult::Next(ColumnBatch* batch) {
  batch->Reset(types_);
  if (empty()) return false;
  order_.empty() ? TakeFirstPart(batch) : TakeSortedRows(batch);
  return true;
}

void JoinResult::TakeFirstPart(ColumnBatch* batch) {
  const ResultPart& part = parts_.front();
  const size_t count =
      part.has_whole_batch ? part.joined.size : std::min(kMostCopiedRows, part.joined.size - next_);
  const bool is_whole = count == part.joined.size;
  for (size_t i = 0; i < types_.size(); ++i) {
    if (part.computed[i] != nullptr) {
      is_whole ? batch->ShareColumn(i, part.computed[i])
               : batch->mutable_column(i).AppendRange(*part.computed[i], next_, count);
      continue;
    }
    const auto [source, column] = plan_.outputs[i].column;
    const size_t slot = sources_[source].slot_of[column];
    const ColumnBatch& from = source == 0 ? part.first_source : sources_[source].batch;
    if (source != 0 || !part.has_whole_batch) {
      AppendRows(from.column(slot), std::span(part.joined.rows[source]).subspan(next_, count),
                 &batch->mutable_column(i));
    } else if (from.shared_column(slot) != nullptr) {
      batch->ShareColumn(i, from.shared_column(slot));
    } else {
      batch->mutable_column(i).AppendRange(from.column(slot), 0, count);
    }
  }
  batch->SetNumRows(count);
  next_ = (next_ + count) % part.joined.size;
  if (next_ == 0) parts_.pop_front();
}

bool JoinResult::IsInPart(const ResultPart& part, size_t output) const {
  return part.computed[output] != nullptr || plan_.outputs[output].column.source == 0;
}

const ColumnVector& JoinResult::ColumnOf(const ResultPart& part, size_t output) const {
  if (part.computed[output] != nullptr) return *part.computed[output];
  const auto [source, column] = plan_.outputs[output].column;
  const ColumnBatch& from = source == 0 ? part.first_source : sources_[source].batch;
  return from.column(sources_[source].slot_of[column]);
}

void JoinResult::CopyRows(ResultPart* part, std::span<const uint32_t> rows) {
  for (size_t i = part->shapes.size(); i < types_.size(); ++i)
    part->shapes.push_back(IsInPart(*part, i) ? ShapeOf(ColumnOf(*part, i)) : ColumnShape::kAny);
  const JoinedBatch joined = part->joined.Select(rows);
  for (size_t source = 1; source < joined.rows.size(); ++source) {
    Selection& of_source = partners_[source];
    of_source.insert(of_source.end(), joined.rows[source].begin(), joined.rows[source].end());
  }
  const Selection first_rows(rows.size(), 0);
  for (size_t i = 0; i < types_.size(); ++i) {
    if (!IsInPart(*part, i)) continue;
    const ColumnVector& from = ColumnOf(*part, i);
    const std::span<const uint32_t> chosen =
        part->computed[i] != nullptr || part->has_whole_batch ? rows : joined.rows.front();
    switch (part->shapes[i]) {
      case ColumnShape::kAny: AppendRows(from, chosen, unsorted_[i].get()); break;
      case ColumnShape::kConstant: unsorted_[i]->AppendSelected(from, first_rows); break;
      case ColumnShape::kIntegersWithoutNull:
        std::ranges::transform(chosen, unsorted_[i]->GrowInt64s(rows.size()).begin(),
                               [values = from.int64s()](uint32_t row) { return values[row]; });
    }
  }
}

// The rows are read in the order in which they are stored, and change places in a batch that fits
// into the processor's cache. That takes far less than a cache miss for each value.
void JoinResult::GatherSortedRows() {
  const size_t count =
      std::min(std::clamp(parts_.size() * kGatheredRowsPerPart, kMostCopiedRows, kMostGatheredRows),
               order_.size() - next_);
  const std::vector<int64_t> numbers(order_.data() + next_, order_.data() + next_ + count);
  Selection by_number = SelectAll(count);
  SortByIntegers(numbers, /*descending=*/false, by_number);
  unsorted_.resize(types_.size());
  for (size_t i = 0; i < types_.size(); ++i) {
    if (unsorted_[i].use_count() != 1) unsorted_[i] = std::make_shared<ColumnVector>(types_[i]);
    unsorted_[i]->Clear();
  }
  partners_.assign(sources_.size(), {});
  gathered_ = next_ + count;
  uint32_t taken = 0;
  int64_t first = 0;
  for (ResultPart& part : parts_) {
    const int64_t end = first + static_cast<int64_t>(part.joined.size);
    Selection rows;
    for (; taken < count && numbers[by_number[taken]] < end; ++taken) {
      rows.push_back(static_cast<uint32_t>(numbers[by_number[taken]] - first));
      order_[next_ + by_number[taken]] = taken;
    }
    if (!rows.empty()) CopyRows(&part, rows);
    first = end;
  }
  for (size_t i = 0; i < types_.size(); ++i) {
    if (IsInPart(parts_.front(), i)) continue;
    AppendRows(ColumnOf(parts_.front(), i), partners_[plan_.outputs[i].column.source],
               unsorted_[i].get());
  }
}

void JoinResult::TakeSortedRows(ColumnBatch* batch) {
  if (next_ >= gathered_) GatherSortedRows();
  const size_t count = std::min(kMostCopiedRows, gathered_ - next_);
  for (size_t i = 0; i < types_.size(); ++i) batch->ShareColumn(i, unsorted_[i]);
  batch->SelectShared(std::span(order_).subspan(next_, count));
  next_ += count;
  if (next_ == order_.size()) parts_.clear();
}

}  // namespace varve::sql
