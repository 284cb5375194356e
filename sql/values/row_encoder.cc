#include "sql/values/row_encoder.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cstring>
#include <numeric>

#include "base/int128.h"
#include "sql/values/character_value.h"
#include "sql/values/wire_epoch.h"

namespace varve::sql {
namespace {

// Rows written at a time: their bytes stay in the processor's cache while `out` is made larger for
// them, which fills it with zeros first.
constexpr size_t kRowsAtOnce = 512;

// Texts are copied in blocks of this size, whatever their length, as far as the heap goes on behind
// them. That much room is kept behind the last row.
constexpr size_t kBlock = 32;

constexpr size_t kLengthBytes = 4;
constexpr size_t kMaxDigits = 20;
constexpr uint32_t kNullLength = 0xffff'ffff;

template <typename T>
char* Store(char* to, T value) {
  if constexpr (std::endian::native == std::endian::little) {
    if constexpr (sizeof(T) == 2) {
      value = __builtin_bswap16(value);
    } else if constexpr (sizeof(T) == 4) {
      value = __builtin_bswap32(value);
    } else {
      value = __builtin_bswap64(value);
    }
  }
  std::memcpy(to, &value, sizeof(T));
  return to + sizeof(T);
}

template <typename T>
char* StoreField(char* to, T value) {
  return Store(Store<uint32_t>(to, sizeof(T)), value);
}

char* StoreBytes(char* to, const char* from, size_t size, const char* heap_end) {
  to = Store(to, static_cast<uint32_t>(size));
  if (static_cast<size_t>(heap_end - from) < size + kBlock) {
    std::memcpy(to, from, size);
  } else {
    for (size_t copied = 0; copied < size; copied += kBlock) {
      std::memcpy(to + copied, from + copied, kBlock);
    }
  }
  return to + size;
}

}  // namespace

RowEncoder::RowEncoder(std::span<const EncodedColumn> columns, RowFrame frame,
                       FormatSettings settings)
    : frame_(frame), settings_(std::move(settings)) {
  for (const EncodedColumn& column : columns) {
    columns_.push_back({.column = column, .way = WayOf(column)});
  }
  views_.resize(columns_.size());
}

RowEncoder::Way RowEncoder::WayOf(const EncodedColumn& column) {
  const Oid type = column.type.oid;
  if ((IsCharacterType(type) && type != kCharOid) || type == kJsonOid) {
    return Way::kBytes;
  }
  if (column.format == WireFormat::kText) {
    switch (type) {
      case kInt2Oid:
      case kInt4Oid:
      case kInt8Oid:
      case kOidOid: return Way::kDigits;
      case kNumericOid:
      case kJsonbOid: return Way::kBytes;
      default: return Way::kFormat;
    }
  }
  switch (type) {
    case kBoolOid: return Way::kBool;
    case kInt2Oid: return Way::kInt16;
    case kInt4Oid:
    case kOidOid:
    case kXidOid: return Way::kInt32;
    case kInt8Oid:
    case kTimeOid: return Way::kInt64;
    case kTimestampOid:
    case kTimestampTzOid: return Way::kTimestamp;
    case kFloat8Oid: return Way::kFloat64;
    case kUuidOid: return Way::kUuid;
    case kByteaOid: return Way::kBytes;
    default: return Way::kFormat;
  }
}

// Of a value whose size does not depend on the batch.
size_t RowEncoder::MostBytesOf(Way way) {
  switch (way) {
    case Way::kBool: return 1;
    case Way::kInt16: return sizeof(int16_t);
    case Way::kInt32: return sizeof(int32_t);
    case Way::kInt64:
    case Way::kTimestamp:
    case Way::kFloat64: return sizeof(int64_t);
    case Way::kUuid: return sizeof(int128_t);
    default: return kMaxDigits;
  }
}

RowEncoder::View RowEncoder::ViewOf(const ColumnVector& values, std::span<const uint32_t> rows,
                                    Column* column, size_t* most_bytes) const {
  const size_t count = rows.size();
  View view{.way = column->way, .nulls = values.nulls().data()};
  const auto see_bytes = [&](std::string_view heap, const size_t* ends, size_t bytes) {
    view.ends = ends;
    view.heap = heap.data();
    view.heap_end = heap.data() + heap.size();
    *most_bytes = count * kLengthBytes + bytes;
  };
  *most_bytes = count * (kLengthBytes + MostBytesOf(column->way));
  switch (column->way) {
    case Way::kBool: view.values = values.bools().data(); break;
    case Way::kFloat64: view.values = values.float64s().data(); break;
    case Way::kUuid: view.values = values.int128s().data(); break;
    case Way::kBytes: {
      const size_t* const ends = values.ends().data();
      const auto start_of = [ends](uint32_t row) { return row == 0 ? 0 : ends[row - 1]; };
      size_t bytes = 0;
      if (rows.data() == consecutive_.data()) {
        bytes = ends[rows.back()] - start_of(rows.front());
      } else if (values.heap_size() > 0) {
        for (const uint32_t row : rows) {
          __builtin_prefetch(values.heap().data() + start_of(row));
          bytes += ends[row] - start_of(row);
        }
      }
      see_bytes(values.heap(), ends, bytes);
      break;
    }
    case Way::kFormat: {
      column->formatted.clear();
      column->ends.clear();
      for (const uint32_t row : rows) {
        if (!values.is_null(row)) {
          AppendValue(column->column.format, column->column.type, values.at(row), settings_,
                      &column->formatted);
        }
        column->ends.push_back(column->formatted.size());
      }
      see_bytes(column->formatted, column->ends.data(), column->formatted.size());
      break;
    }
    default: view.values = values.int64s().data(); break;
  }
  return view;
}

// In line with the loop over rows: a call for each field would cost as much as writing it.
[[gnu::always_inline]] inline char* RowEncoder::AppendField(const View* view, size_t row,
                                                            size_t place, char* to) {
  if (view->nulls[row] != 0) {
    return Store(to, kNullLength);
  }
  const auto int64 = [&] { return static_cast<const int64_t*>(view->values)[row]; };
  switch (view->way) {
    case Way::kBool:
      to = Store<uint32_t>(to, 1);
      *to = static_cast<const uint8_t*>(view->values)[row] != 0 ? 1 : 0;
      return to + 1;
    case Way::kInt16: return StoreField(to, static_cast<uint16_t>(int64()));
    case Way::kInt32: return StoreField(to, static_cast<uint32_t>(int64()));
    case Way::kInt64: return StoreField(to, static_cast<uint64_t>(int64()));
    case Way::kTimestamp: return StoreField(to, static_cast<uint64_t>(MicrosToWire(int64())));
    case Way::kFloat64:
      return StoreField(to, std::bit_cast<uint64_t>(static_cast<const double*>(view->values)[row]));
    case Way::kUuid: {
      const uint128_t bits =
          static_cast<uint128_t>(static_cast<const int128_t*>(view->values)[row]) ^ kInt128SignBit;
      to = Store<uint32_t>(to, 16);
      to = Store(to, static_cast<uint64_t>(bits >> 64));
      return Store(to, static_cast<uint64_t>(bits));
    }
    case Way::kDigits: {
      char* const digits = to + kLengthBytes;
      char* const end = std::to_chars(digits, digits + kMaxDigits, int64()).ptr;
      Store(to, static_cast<uint32_t>(end - digits));
      return end;
    }
    case Way::kFormat: row = place; [[fallthrough]];
    case Way::kBytes: {
      const size_t begin = row == 0 ? 0 : view->ends[row - 1];
      return StoreBytes(to, view->heap + begin, view->ends[row] - begin, view->heap_end);
    }
  }
  return to;
}

void RowEncoder::AppendRows(const ColumnBatch& batch, std::span<const uint32_t> rows,
                            std::string* out, std::vector<size_t>* ends) {
  const size_t count = rows.size();
  const size_t frame_bytes = frame_ == RowFrame::kNone ? 0 : 1 + kLengthBytes;
  size_t most_bytes = count * (frame_bytes + sizeof(uint16_t)) + kBlock;
  for (size_t i = 0; i < columns_.size(); ++i) {
    size_t column_bytes = 0;
    views_[i] = ViewOf(batch.source_column(i), rows, &columns_[i], &column_bytes);
    most_bytes += column_bytes;
  }
  const size_t old_size = out->size();
  out->resize(old_size + most_bytes);
  char* const base = out->data();
  char* to = base + old_size;
  const auto num_columns = static_cast<uint16_t>(columns_.size());
  const size_t old_ends = ends == nullptr ? 0 : ends->size();
  if (ends != nullptr) {
    ends->resize(old_ends + count);
  }
  // Bytes are written that might be these members, for all the compiler knows.
  View* const views = views_.data();
  const size_t num_views = views_.size();
  const RowFrame frame = frame_;
  for (size_t row = 0; row < count; ++row) {
    char* const begin = to;
    const size_t source = rows[row];
    to = Store(to + frame_bytes, num_columns);
    for (size_t i = 0; i < num_views; ++i) {
      to = AppendField(&views[i], source, row, to);
    }
    if (frame_bytes != 0) {  // the length counts itself
      *begin = frame == RowFrame::kDataRow ? 'D' : 'd';
      Store(begin + 1, static_cast<uint32_t>(to - begin - 1));
    }
    if (ends != nullptr) {
      (*ends)[old_ends + row] = static_cast<size_t>(to - base);
    }
  }
  out->resize(static_cast<size_t>(to - base));
}

void RowEncoder::Append(const ColumnBatch& batch, std::string* out, std::vector<size_t>* ends) {
  Append(batch, 0, batch.num_rows(), out, ends);
}

void RowEncoder::Append(const ColumnBatch& batch, size_t first, size_t count, std::string* out,
                        std::vector<size_t>* ends) {
  for (size_t done = 0; done < count; done += kRowsAtOnce) {
    const size_t rows = std::min(kRowsAtOnce, count - done);
    if (batch.selection().empty()) {
      consecutive_.resize(rows);
      std::iota(consecutive_.begin(), consecutive_.end(), static_cast<uint32_t>(first + done));
      AppendRows(batch, consecutive_, out, ends);
    } else {
      AppendRows(batch, batch.selection().subspan(first + done, rows), out, ends);
    }
  }
}

}  // namespace varve::sql
