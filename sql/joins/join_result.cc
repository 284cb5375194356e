#include "sql/joins/join_result.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "sql/joins/radix_sort.h"

namespace varve::sql {
namespace {

// The client reads one batch while the next is made.
constexpr size_t kMostCopiedRows = 512;
constexpr size_t kMostSharedRows = 8192;
// Sorted rows are gathered from all parts at once, and a visit to a part has its own cost.
constexpr size_t kGatheredRowsPerPart = 256;
constexpr size_t kMostGatheredRows = 16'384;

// The numbers of joined rows in a source. They stay as they are if a part has no numbers for it.
Selection RowsOfSource(const std::deque<ResultPart>& parts, size_t source,
                       std::span<const PieceRow> joined) {
  std::vector<const uint32_t*> numbers(parts.size());
  std::ranges::transform(parts, numbers.begin(), [source](const ResultPart& part) {
    const Selection& rows = part.joined.rows[source];
    return rows.empty() ? nullptr : rows.data();
  });
  Selection rows(joined.size());
  std::ranges::transform(joined, rows.begin(), [from = numbers.data()](PieceRow at) {
    return from[at.piece] == nullptr ? at.row : from[at.piece][at.row];
  });
  return rows;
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

const ColumnVector& JoinResult::ColumnOf(const ResultPart& part, size_t output) const {
  if (part.computed[output] != nullptr) return *part.computed[output];
  const auto [source, column] = plan_.outputs[output].column;
  const ColumnBatch& from = source == 0 ? part.first_source : sources_[source].batch;
  return from.column(sources_[source].slot_of[column]);
}

void JoinResult::FindPieces() {
  for (size_t i = 0; i < types_.size(); ++i) {
    std::optional<ColumnPieces>& pieces = pieces_.emplace_back();
    if (parts_.front().computed[i] == nullptr && plan_.outputs[i].column.source != 0) continue;
    std::vector<const ColumnVector*> columns(parts_.size());
    std::ranges::transform(parts_, columns.begin(),
                           [&](const ResultPart& part) { return &ColumnOf(part, i); });
    pieces.emplace(std::move(columns));
  }
}

std::vector<PieceRow> JoinResult::LocateSortedRows(size_t count) {
  const std::vector<int64_t> numbers(order_.data() + next_, order_.data() + next_ + count);
  Selection by_number = SelectAll(count);
  SortByIntegers(numbers, /*descending=*/false, by_number);
  std::vector<PieceRow> rows(count);
  uint32_t taken = 0;
  int64_t first = 0;
  for (uint32_t piece = 0; const ResultPart& part : parts_) {
    const int64_t end = first + static_cast<int64_t>(part.joined.size);
    for (; taken < count && numbers[by_number[taken]] < end; ++taken) {
      rows[taken] = {piece, static_cast<uint32_t>(numbers[by_number[taken]] - first)};
      order_[next_ + by_number[taken]] = taken;
    }
    first = end;
    ++piece;
  }
  return rows;
}

// The rows are read in the order in which they are stored, and change places in a batch that fits
// into the processor's cache. That takes far less than a cache miss for each value.
void JoinResult::GatherSortedRows() {
  const size_t count =
      std::min(std::clamp(parts_.size() * kGatheredRowsPerPart, kMostCopiedRows, kMostGatheredRows),
               order_.size() - next_);
  if (pieces_.empty()) FindPieces();
  const std::vector<PieceRow> joined = LocateSortedRows(count);
  gathered_ = next_ + count;
  std::vector<Selection> of_source(parts_.front().joined.rows.size());
  for (size_t source = 0; source < of_source.size(); ++source)
    of_source[source] = RowsOfSource(parts_, source, joined);
  std::vector<PieceRow> stored = joined;
  for (size_t i = 0; !of_source.empty() && i < of_source.front().size(); ++i)
    stored[i].row = of_source.front()[i];
  unsorted_.resize(types_.size());
  for (size_t i = 0; i < types_.size(); ++i) {
    if (unsorted_[i].use_count() != 1) unsorted_[i] = std::make_shared<ColumnVector>(types_[i]);
    unsorted_[i]->Clear();
    if (const std::optional<ColumnPieces>& pieces = pieces_[i]) {
      pieces->AppendRows(parts_.front().computed[i] != nullptr ? joined : stored,
                         unsorted_[i].get());
    } else {
      AppendRows(ColumnOf(parts_.front(), i), of_source[plan_.outputs[i].column.source],
                 unsorted_[i].get());
    }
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
