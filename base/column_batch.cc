#include "base/column_batch.h"
#include "base/debug_assert.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace varve {
namespace {

template <typename T>
void SelectInPlace(std::span<const uint32_t> selection, std::vector<T>* values) {
  for (size_t i = 0; i < selection.size(); ++i) {
    (*values)[i] = (*values)[selection[i]];
  }
  values->resize(selection.size());
}

bool IsRange(std::span<const uint32_t> rows) {
  if (rows.empty() || rows.back() - rows.front() != rows.size() - 1) return false;
  uint32_t differences = 0;
  for (size_t i = 1; i < rows.size(); ++i) differences |= rows[i] - rows[i - 1] - 1;
  return differences == 0;
}

// Appends chosen values of another array.
template <typename T>
void AppendChosen(const std::vector<T>& from, std::span<const uint32_t> selection,
                  std::vector<T>* values) {
  const size_t old_size = values->size();
  values->resize(old_size + selection.size());
  T* to = values->data() + old_size;
  const T* const first = from.data();  // a written byte might be a part of `from`
  for (const uint32_t row : selection) {
    *to++ = first[row];
  }
}

template <typename T>
bool AreEqual(std::span<const T> values) {
  return values.empty() || std::equal(values.begin() + 1, values.end(), values.begin());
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

ColumnVector::Total AddUp(std::span<const int64_t> values, std::span<const uint8_t> nulls) {
  assert(values.size() == nulls.size());
  if (nulls.empty() || std::memchr(nulls.data(), 1, nulls.size()) == nullptr) {
    return {.count = values.size(), .sum = SumOf(values)};
  }
  ColumnVector::Total total;
  for (size_t row = 0; row < values.size(); ++row) {
    if (nulls[row] != 0) continue;
    ++total.count;
    total.sum += values[row];
  }
  return total;
}

}  // namespace

std::shared_ptr<const ColumnVector> ColumnVector::Freeze(ColumnVector column) {
  auto frozen = std::make_shared<ColumnVector>(std::move(column));
  frozen->summary_.is_frozen = true;
  return frozen;
}

const ColumnVector::Summary& ColumnVector::Summarize() const {
  assert(summary_.is_frozen);
  std::call_once(summary_.computed, [this] {
    summary_.is_constant = AreEqual(int64s()) && AreEqual(nulls());
    summary_.total = AddUp(int64s_, nulls_);
  });
  return summary_;
}

bool ColumnVector::IsConstant() const {
  assert(type_ == PhysicalType::kInt64);
  return summary_.is_frozen ? Summarize().is_constant : AreEqual(int64s()) && AreEqual(nulls());
}

ColumnVector::Total ColumnVector::TotalOf(size_t first, size_t rows) const {
  assert(type_ == PhysicalType::kInt64 && first + rows <= size());
  if (summary_.is_frozen && rows == size()) return Summarize().total;
  return AddUp(int64s().subspan(first, rows), nulls().subspan(first, rows));
}

bool ColumnVector::HasNull() const {
  return !nulls_.empty() && std::memchr(nulls_.data(), 1, nulls_.size()) != nullptr;
}

Datum ColumnVector::at(size_t row) const {
  if (is_null(row)) {
    return Datum::Null();
  }
  switch (type_) {
    case PhysicalType::kBool: return Datum::Bool(bools_[row] != 0);
    case PhysicalType::kInt64: return Datum::Int64(int64s_[row]);
    case PhysicalType::kInt128: return Datum::Int128(int128s_[row]);
    case PhysicalType::kFloat64: return Datum::Float64(float64s_[row]);
    case PhysicalType::kBytes: return Datum::Bytes(bytes(row));
  }
  return Datum::Null();
}

void ColumnVector::Clear() {
  nulls_.clear();
  bools_.clear();
  int64s_.clear();
  int128s_.clear();
  float64s_.clear();
  ends_.clear();
  heap_.clear();
}

void ColumnVector::Reserve(size_t rows, size_t heap_bytes) {
  const auto reserve = [](size_t more, auto* values) {
    if (values->size() + more <= values->capacity()) return;
    values->reserve(values->size() + std::max(more, values->size()));
  };
  reserve(rows, &nulls_);
  switch (type_) {
    case PhysicalType::kBool: reserve(rows, &bools_); return;
    case PhysicalType::kInt64: reserve(rows, &int64s_); return;
    case PhysicalType::kInt128: reserve(rows, &int128s_); return;
    case PhysicalType::kFloat64: reserve(rows, &float64s_); return;
    case PhysicalType::kBytes:
      reserve(rows, &ends_);
      reserve(heap_bytes, &heap_);
      return;
  }
}

void ColumnVector::Append(const Datum& value) {
  if (value.is_null()) {
    AppendNull();
    return;
  }
  switch (type_) {
    case PhysicalType::kBool: AppendBool(value.bool_value()); return;
    case PhysicalType::kInt64: AppendInt64(value.int64_value()); return;
    case PhysicalType::kInt128: AppendInt128(value.int128_value()); return;
    case PhysicalType::kFloat64: AppendFloat64(value.float64_value()); return;
    case PhysicalType::kBytes: AppendBytes(value.bytes()); return;
  }
}

void ColumnVector::AppendNull() {
  nulls_.push_back(1);
  switch (type_) {
    case PhysicalType::kBool: bools_.push_back(0); return;
    case PhysicalType::kInt64: int64s_.push_back(0); return;
    case PhysicalType::kInt128: int128s_.push_back(0); return;
    case PhysicalType::kFloat64: float64s_.push_back(0); return;
    case PhysicalType::kBytes: ends_.push_back(heap_.size()); return;
  }
}

ColumnVector::GrownBytes ColumnVector::GrowBytes(size_t rows, size_t heap_bytes) {
  const size_t heap_start = heap_.size();
  heap_.resize(heap_start + heap_bytes);
  return {.ends = Grow(rows, &ends_),
          .heap = std::span<char>(heap_).subspan(heap_start),
          .heap_start = heap_start};
}

void ColumnVector::AppendSelected(const ColumnVector& other, std::span<const uint32_t> selection) {
  assert(type_ == other.type_ && this != &other);
  if (IsRange(selection)) return AppendRange(other, selection.front(), selection.size());
  AppendChosen(other.nulls_, selection, &nulls_);
  switch (type_) {
    case PhysicalType::kBool: AppendChosen(other.bools_, selection, &bools_); return;
    case PhysicalType::kInt64: AppendChosen(other.int64s_, selection, &int64s_); return;
    case PhysicalType::kInt128: AppendChosen(other.int128s_, selection, &int128s_); return;
    case PhysicalType::kFloat64: AppendChosen(other.float64s_, selection, &float64s_); return;
    case PhysicalType::kBytes: {
      const size_t old_rows = ends_.size();
      const size_t old_bytes = heap_.size();
      size_t end = old_bytes;
      ends_.resize(old_rows + selection.size(), end);
      if (other.heap_.empty()) return;
      const size_t* const ends = other.ends_.data();
      const char* const heap = other.heap_.data();
      for (size_t* to = ends_.data() + old_rows; const uint32_t row : selection) {
        const size_t start = row == 0 ? 0 : ends[row - 1];
        __builtin_prefetch(heap + start);
        __builtin_prefetch(heap + ends[row]);
        *to++ = end += ends[row] - start;
      }
      heap_.resize(end);
      char* to = heap_.data() + old_bytes;
      for (size_t i = 0; to != heap_.data() + end;) {  // neighbours in one piece
        size_t last = i;
        while (last + 1 < selection.size() && selection[last + 1] == selection[last] + 1) {
          ++last;
        }
        const size_t start = selection[i] == 0 ? 0 : other.ends_[selection[i] - 1];
        const size_t bytes = other.ends_[selection[last]] - start;
        if (bytes > 0) std::memcpy(to, other.heap_.data() + start, bytes);
        to += bytes;
        i = last + 1;
      }
      return;
    }
  }
}

void ColumnVector::AppendRange(const ColumnVector& other, size_t from, size_t count) {
  assert(type_ == other.type_ && this != &other && from + count <= other.size());
  const auto append = [&](const auto& values, auto* to) {
    const auto first = values.begin() + static_cast<std::ptrdiff_t>(from);
    to->insert(to->end(), first, first + static_cast<std::ptrdiff_t>(count));
  };
  append(other.nulls_, &nulls_);
  switch (type_) {
    case PhysicalType::kBool: append(other.bools_, &bools_); return;
    case PhysicalType::kInt64: append(other.int64s_, &int64s_); return;
    case PhysicalType::kInt128: append(other.int128s_, &int128s_); return;
    case PhysicalType::kFloat64: append(other.float64s_, &float64s_); return;
    case PhysicalType::kBytes: {
      const size_t start = from == 0 ? 0 : other.ends_[from - 1];
      const size_t end = count == 0 ? start : other.ends_[from + count - 1];
      const size_t shift = heap_.size() - start;  // modulo 2^64
      heap_.append(other.heap_, start, end - start);
      const size_t old_size = ends_.size();
      ends_.resize(old_size + count);
      for (size_t i = 0; i < count; ++i) {
        ends_[old_size + i] = other.ends_[from + i] + shift;
      }
      return;
    }
  }
}

void ColumnVector::Truncate(size_t size) {
  assert(size <= nulls_.size());
  nulls_.resize(size);
  switch (type_) {
    case PhysicalType::kBool: bools_.resize(size); return;
    case PhysicalType::kInt64: int64s_.resize(size); return;
    case PhysicalType::kInt128: int128s_.resize(size); return;
    case PhysicalType::kFloat64: float64s_.resize(size); return;
    case PhysicalType::kBytes:
      ends_.resize(size);
      heap_.resize(size == 0 ? 0 : ends_.back());
      return;
  }
}

void ColumnVector::Select(std::span<const uint32_t> selection) {
  if (selection.size() == nulls_.size()) {
    return;
  }
  if (type_ == PhysicalType::kBytes) {
    size_t to = 0;
    for (const uint32_t row : selection) {
      const size_t start = row == 0 ? 0 : ends_[row - 1];
      const size_t length = ends_[row] - start;
      // A selected row never moves to the right, so bytes still to be read are never overwritten.
      std::memmove(heap_.data() + to, heap_.data() + start, length);
      to += length;
      selected_ends_.push_back(to);
    }
    ends_.swap(selected_ends_);
    selected_ends_.clear();
    heap_.resize(to);
  }
  SelectInPlace(selection, &nulls_);
  switch (type_) {
    case PhysicalType::kBool: SelectInPlace(selection, &bools_); return;
    case PhysicalType::kInt64: SelectInPlace(selection, &int64s_); return;
    case PhysicalType::kInt128: SelectInPlace(selection, &int128s_); return;
    case PhysicalType::kFloat64: SelectInPlace(selection, &float64s_); return;
    case PhysicalType::kBytes: return;
  }
}

void ColumnBatch::Reset(std::span<const PhysicalType> types) {
  num_rows_ = 0;
  selection_.clear();
  while (columns_.size() > types.size()) {
    columns_.pop_back();
  }
  for (size_t i = 0; i < types.size(); ++i) {
    if (i == columns_.size()) {
      columns_.emplace_back(types[i]);
    } else if (columns_[i].own.type() != types[i]) {
      columns_[i] = Column(types[i]);
    } else {
      columns_[i].shared.reset();
      columns_[i].own.Clear();
    }
  }
}

void ColumnBatch::ShareColumn(size_t i, std::shared_ptr<const ColumnVector> column) {
  assert(column != nullptr && column->type() == columns_[i].own.type());
  ApplySelection();
  columns_[i].own.Clear();
  columns_[i].shared = std::move(column);
}

void ColumnBatch::MakeOwn(Column* column) {
  column->own.AppendRange(*column->shared, 0, column->shared->size());
  column->shared.reset();
}

void ColumnBatch::CopySelected() const {
  for (Column& column : columns_) {
    column.own.AppendSelected(*column.shared, selection_);
    column.shared.reset();
  }
  selection_.clear();
}

void ColumnBatch::Clear() {
  selection_.clear();
  num_rows_ = 0;
  for (Column& column : columns_) {
    column.shared.reset();
    column.own.Clear();
  }
}

void ColumnBatch::SetNumRows(size_t rows) {
  num_rows_ = rows;
#ifdef VARVE_DEBUG_ASSERTIONS
  for (size_t i = 0; i < columns_.size(); ++i) {
    VARVE_DEBUG_ASSERT((selection_.empty() ? column(i).size() : selection_.size()) == rows);
  }
#endif
}

void ColumnBatch::Select(std::span<const uint32_t> selection) {
  if (!selection_.empty() && !selection.empty()) {
    for (size_t i = 0; i < selection.size(); ++i) selection_[i] = selection_[selection[i]];
    num_rows_ = selection.size();
    return selection_.resize(num_rows_);
  }
  ApplySelection();
  const auto can_wait = [&](const Column& column) {
    return column.shared != nullptr && selection.size() < column.shared->size();
  };
  if (!selection.empty() && !columns_.empty() && std::ranges::all_of(columns_, can_wait)) {
    return SelectShared(selection);
  }
  for (Column& column : columns_) {
    if (column.shared == nullptr) {
      column.own.Select(selection);
    } else if (selection.size() != column.shared->size()) {  // else all of them, in their order
      column.own.AppendSelected(*column.shared, selection);
      column.shared.reset();
    }
  }
  num_rows_ = selection.size();
}

void ColumnBatch::SelectShared(std::span<const uint32_t> rows) {
  assert(!rows.empty() && selection_.empty());
  assert(std::ranges::all_of(columns_, [](const Column& one) { return one.shared != nullptr; }));
  selection_.assign(rows.begin(), rows.end());
  num_rows_ = rows.size();
}

void ColumnBatch::Truncate(size_t rows) {
  if (rows == selection_.size() && rows > 0) return;
  ApplySelection();
  for (Column& column : columns_) {
    if (column.shared == nullptr) {
      column.own.Truncate(rows);
    } else if (rows != column.shared->size()) {
      column.own.AppendRange(*column.shared, 0, rows);
      column.shared.reset();
    }
  }
  num_rows_ = rows;
}

void ColumnBatch::DropColumnsFrom(size_t first) {
  while (columns_.size() > first) {
    columns_.pop_back();
  }
}

}  // namespace varve
