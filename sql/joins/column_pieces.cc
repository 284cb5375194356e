#include "sql/joins/column_pieces.h"

#include <algorithm>
#include <cassert>
#include <functional>
#include <string_view>
#include <utility>

#include "base/same_marks.h"

namespace varve::sql {
namespace {

constexpr size_t kPrefetchedTexts = 16;

}  // namespace

ColumnPieces::ColumnPieces(std::vector<const ColumnVector*> pieces) : pieces_(std::move(pieces)) {
  assert(!pieces_.empty());
  for (const ColumnVector* piece : pieces_) {
    assert(piece->size() > 0 && piece->type() == pieces_.front()->type());
    const bool is_mixed = !AreAllSame(piece->nulls());
    has_null_ |= is_mixed || piece->is_null(0);
    has_value_ |= is_mixed || !piece->is_null(0);
  }
}

template <typename ArrayOf, typename T>
void ColumnPieces::Copy(ArrayOf array_of, std::span<const PieceRow> rows, std::span<T> to) const {
  assert(rows.size() == to.size());
  if (!has_value_) return;
  std::vector<const T*> arrays(pieces_.size());
  std::ranges::transform(pieces_, arrays.begin(), [array_of](const ColumnVector* piece) {
    return std::invoke(array_of, piece).data();
  });
  std::ranges::transform(rows, to.begin(),
                         [from = arrays.data()](PieceRow at) { return from[at.piece][at.row]; });
}

void ColumnPieces::AppendBytes(std::span<const PieceRow> rows, ColumnVector* to) const {
  std::vector<std::string_view> texts(has_value_ ? rows.size() : 0);
  size_t bytes = 0;
  for (size_t i = 0; i < texts.size(); ++i) {
    texts[i] = pieces_[rows[i].piece]->bytes(rows[i].row);
    bytes += texts[i].size();
  }
  const ColumnVector::GrownBytes grown = to->GrowBytes(rows.size(), bytes);
  if (bytes == 0) {
    std::ranges::fill(grown.ends, grown.heap_start);
    return;
  }
  bytes = 0;
  for (size_t i = 0; i < texts.size(); ++i) {
    const std::string_view later = texts[std::min(i + kPrefetchedTexts, texts.size() - 1)];
    __builtin_prefetch(later.data());
    __builtin_prefetch(later.data() + later.size());
    bytes += texts[i].copy(grown.heap.data() + bytes, texts[i].size());
    grown.ends[i] = grown.heap_start + bytes;
  }
}

void ColumnPieces::AppendRows(std::span<const PieceRow> rows, ColumnVector* to) const {
  assert(to->type() == pieces_.front()->type());
  const size_t count = rows.size();
  switch (to->type()) {
    case PhysicalType::kBool: Copy(&ColumnVector::bools, rows, to->GrowBools(count)); break;
    case PhysicalType::kInt64: Copy(&ColumnVector::int64s, rows, to->GrowInt64s(count)); break;
    case PhysicalType::kInt128: Copy(&ColumnVector::int128s, rows, to->GrowInt128s(count)); break;
    case PhysicalType::kFloat64:
      Copy(&ColumnVector::float64s, rows, to->GrowFloat64s(count));
      break;
    case PhysicalType::kBytes: AppendBytes(rows, to); break;
  }
  if (!has_null_) return;
  const std::span<uint8_t> nulls = to->mutable_nulls().last(count);
  std::ranges::fill(nulls, uint8_t{1});
  Copy(&ColumnVector::nulls, rows, nulls);
}

}  // namespace varve::sql
