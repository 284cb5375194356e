#include "sql/values/row_encoder.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cassert>
#include <charconv>
#include <cstring>
#include <numeric>
#include <utility>

#include "base/int128.h"
#include "base/same_marks.h"
#include "sql/values/character_value.h"
#include "sql/values/wire_epoch.h"

namespace varve::sql {
namespace {

// Their bytes stay in the processor's first cache from one column to the next.
constexpr size_t kRowsAtOnce = 128;
constexpr auto kAllPlaces = [] {
  std::array<uint8_t, kRowsAtOnce> places{};
  std::iota(places.begin(), places.end(), 0);
  return places;
}();

// To compare so many NULL marks takes about as long as to look one up.
constexpr size_t kMarksPerRow = 32;

constexpr size_t kLengthBytes = 4;
constexpr size_t kMaxDigits = 20;
// The length of NULL is -1. Rows are filled with this first, so that NULLs need not be written.
constexpr char kNullLengthByte = '\xff';

template <typename T>
char* Store(char* to, T value) {
  if constexpr (std::endian::native == std::endian::little) {
    if constexpr (sizeof(T) == 2) {
      value = __builtin_bswap16(value);
    } else if constexpr (sizeof(T) == 4) {
      value = __builtin_bswap32(value);
    } else if constexpr (sizeof(T) == 8) {
      value = __builtin_bswap64(value);
    } else if constexpr (sizeof(T) == 16) {
      return Store(Store(to, static_cast<uint64_t>(value >> 64)), static_cast<uint64_t>(value));
    }
  }
  std::memcpy(to, &value, sizeof(T));
  return to + sizeof(T);
}

// `bounds`: where each row begins, and where the last one ends.
void WriteRowHeads(RowFrame frame, uint16_t fields, std::span<const size_t> bounds, char* base) {
  for (size_t row = 0; row + 1 < bounds.size(); ++row) {
    char* to = base + bounds[row];
    if (frame != RowFrame::kNone) {  // the length counts itself
      *to = frame == RowFrame::kDataRow ? 'D' : 'd';
      to = Store(to + 1, static_cast<uint32_t>(bounds[row + 1] - bounds[row] - 1));
    }
    Store(to, fields);
  }
}

}  // namespace

RowEncoder::RowEncoder(std::span<const EncodedColumn> columns, RowFrame frame,
                       FormatSettings settings)
    : frame_(frame), settings_(std::move(settings)) {
  for (const EncodedColumn& column : columns) {
    columns_.push_back({.column = column, .way = WayOf(column)});
  }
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

size_t RowEncoder::WidthOf(Way way) {
  switch (way) {
    case Way::kBool: return 1;
    case Way::kInt16: return sizeof(int16_t);
    case Way::kInt32: return sizeof(int32_t);
    case Way::kInt64:
    case Way::kTimestamp:
    case Way::kFloat64: return sizeof(int64_t);
    case Way::kUuid: return sizeof(int128_t);
    default: return 0;
  }
}

void RowEncoder::FindPresent(const ColumnVector& values, std::span<const uint32_t> rows,
                             Column* column) {
  const uint8_t* const nulls = values.nulls().data();
  if (column->has_same_marks) {
    column->present = std::span(kAllPlaces).first(nulls[rows.front()] == 0 ? rows.size() : 0);
    return;
  }
  column->places.resize(rows.size());
  uint8_t* end = column->places.data();
  for (uint8_t place = 0; const uint32_t row : rows) {
    const bool has_value = nulls[row] == 0;
    *end = place++;
    end += has_value ? 1 : 0;
  }
  column->present = {column->places.data(), end};
}

void RowEncoder::FindTexts(const ColumnVector& values, std::span<const uint32_t> rows,
                           Column* column) const {
  column->texts.resize(column->present.size());
  std::string_view* text = column->texts.data();
  std::string& formatted = column->formatted;
  if (column->way == Way::kBytes) {
    for (const uint8_t place : column->present) {
      *text = values.bytes(rows[place]);
      __builtin_prefetch(text++->data());
    }
  } else if (column->way == Way::kDigits) {
    formatted.resize(rows.size() * kMaxDigits);
    for (const uint8_t place : column->present) {
      char* const digits = &formatted[place * kMaxDigits];
      *text++ = {digits,
                 std::to_chars(digits, digits + kMaxDigits, values.int64s()[rows[place]]).ptr};
    }
  } else {
    formatted.clear();
    std::array<size_t, kRowsAtOnce> ends{};
    for (const uint8_t place : column->present) {
      AppendValue(column->column.format, column->column.type, values.at(rows[place]), settings_,
                  &formatted);
      ends[place] = formatted.size();
    }
    for (size_t begin = 0; const uint8_t place : column->present) {
      *text++ = {formatted.data() + begin, ends[place] - begin};
      begin = ends[place];
    }
  }
}

void RowEncoder::WriteFields(const Column& column, const ColumnVector& values, const uint32_t* rows,
                             char* base, size_t* offsets) {
  const auto open_field = [base, offsets](uint8_t place, size_t size) {
    return Store(base + std::exchange(offsets[place], offsets[place] + size),
                 static_cast<uint32_t>(size));
  };
  const auto write = [&column, rows, open_field](auto from, auto to_wire) {
    for (const uint8_t place : column.present) {
      const auto value = to_wire(from[rows[place]]);
      Store(open_field(place, sizeof(value)), value);
    }
  };
  switch (column.way) {
    case Way::kBool:
      return write(values.bools(), [](uint8_t value) { return static_cast<uint8_t>(value != 0); });
    case Way::kInt16:
      return write(values.int64s(), [](int64_t value) { return static_cast<uint16_t>(value); });
    case Way::kInt32:
      return write(values.int64s(), [](int64_t value) { return static_cast<uint32_t>(value); });
    case Way::kInt64:
      return write(values.int64s(), [](int64_t value) { return static_cast<uint64_t>(value); });
    case Way::kTimestamp:
      return write(values.int64s(),
                   [](int64_t value) { return static_cast<uint64_t>(MicrosToWire(value)); });
    case Way::kFloat64:
      return write(values.float64s(), [](double value) { return std::bit_cast<uint64_t>(value); });
    case Way::kUuid:
      return write(values.int128s(),
                   [](int128_t value) { return static_cast<uint128_t>(value) ^ kInt128SignBit; });
    case Way::kDigits:
    case Way::kBytes:
    case Way::kFormat:
      for (const std::string_view* next = column.texts.data();
           const uint8_t place : column.present) {
        const std::string_view text = *next++;
        text.copy(open_field(place, text.size()), text.size());
      }
  }
}

void RowEncoder::AppendRows(const ColumnBatch& batch, std::span<const uint32_t> rows,
                            std::string* out, std::vector<size_t>* ends) {
  assert(!rows.empty() && rows.size() <= kRowsAtOnce);
  const size_t head_bytes = (frame_ == RowFrame::kNone ? 0 : 1 + kLengthBytes) + sizeof(uint16_t);
  size_t common_bytes = head_bytes + columns_.size() * kLengthBytes;
  std::array<size_t, kRowsAtOnce> own_bytes{};
  for (size_t i = 0; i < columns_.size(); ++i) {
    Column& column = columns_[i];
    FindPresent(batch.source_column(i), rows, &column);
    const size_t width = WidthOf(column.way);
    if (width == 0) {
      FindTexts(batch.source_column(i), rows, &column);
      for (auto text = column.texts.begin(); const uint8_t place : column.present)
        own_bytes[place] += text++->size();
    } else if (column.present.size() == rows.size()) {
      common_bytes += width;
    } else {
      for (const uint8_t place : column.present) own_bytes[place] += width;
    }
  }
  std::array<size_t, kRowsAtOnce + 1> offsets{out->size()};
  for (size_t i = 0; i < rows.size(); ++i)
    offsets[i + 1] = offsets[i] + common_bytes + own_bytes[i];
  if (ends != nullptr) ends->insert(ends->end(), &offsets[1], &offsets[1] + rows.size());
  out->resize(offsets[rows.size()], kNullLengthByte);
  WriteRowHeads(frame_, static_cast<uint16_t>(columns_.size()),
                std::span(offsets).first(rows.size() + 1), out->data());
  for (size_t i = 0; i < columns_.size(); ++i) {
    WriteFields(columns_[i], batch.source_column(i), rows.data(),
                out->data() + head_bytes + i * kLengthBytes, offsets.data());
  }
}

void RowEncoder::Append(const ColumnBatch& batch, std::string* out, std::vector<size_t>* ends) {
  Append(batch, 0, batch.num_rows(), out, ends);
}

void RowEncoder::Append(const ColumnBatch& batch, size_t first, size_t count, std::string* out,
                        std::vector<size_t>* ends) {
  for (size_t i = 0; i < columns_.size() && count > 0; ++i) {
    std::span<const uint8_t> marks = batch.source_column(i).nulls();
    if (batch.selection().empty()) marks = marks.subspan(first, count);
    columns_[i].has_same_marks = marks.size() <= count * kMarksPerRow && AreAllSame(marks);
  }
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
