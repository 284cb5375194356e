// Rows of batches as a client gets them: the fields of each row one after the other, each behind
// its length. The hot path of every large result.
//
// What a column asks for is settled once, for the list of columns. Values whose bytes are close to
// those of the batch are written straight into the rows; others are formatted a few hundred rows at
// a time and copied like texts.
//
// Thread-safety: none. Ownership: the encoder owns its scratch memory; batches are only read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/column_batch.h"
#include "sql/values/value_format.h"

namespace varve::sql {

struct EncodedColumn {
  PgType type;
  WireFormat format = WireFormat::kBinary;
};

// What stands before each row, which itself begins with the number of its fields (int16).
enum class RowFrame : uint8_t {
  kNone,      // rows of COPY … (FORMAT binary)
  kDataRow,   // 'D' and a length: messages DataRow of the protocol
  kCopyData,  // 'd' and a length: each row of a binary COPY in a message CopyData
};

class RowEncoder {
 public:
  RowEncoder(std::span<const EncodedColumn> columns, RowFrame frame, FormatSettings settings);

  // Appends all rows. `ends`, if given, gets the place in `out` behind each row. Requires: the
  // batch has the columns' physical types.
  void Append(const ColumnBatch& batch, std::string* out, std::vector<size_t>* ends = nullptr);
  // The same for `count` rows from `first` on.
  void Append(const ColumnBatch& batch, size_t first, size_t count, std::string* out,
              std::vector<size_t>* ends);

 private:
  // How a value gets into its row.
  enum class Way : uint8_t {
    kBool,
    kInt16,
    kInt32,
    kInt64,
    kTimestamp,
    kFloat64,
    kUuid,
    kDigits,  // an integer as text
    kBytes,   // as it lies in the batch
    kFormat,  // formatted before
  };
  struct Column {
    EncodedColumn column;
    Way way = Way::kFormat;
    // kFormat: the values of the rows at hand, and where each ends.
    std::string formatted;
    std::vector<size_t> ends;
  };
  // Where the values of a column lie, for the rows at hand.
  struct View {
    Way way = Way::kFormat;
    const uint8_t* nulls = nullptr;
    const void* values = nullptr;
    const size_t* ends = nullptr;  // of bytes; with kFormat, by place among the rows at hand
    const char* heap = nullptr;
    const char* heap_end = nullptr;
  };

  static Way WayOf(const EncodedColumn& column);
  static size_t MostBytesOf(Way way);
  // Also says how many bytes the column's fields can take at most.
  View ViewOf(const ColumnVector& values, std::span<const uint32_t> rows, Column* column,
              size_t* most_bytes) const;
  static char* AppendField(const View* view, size_t row, size_t place, char* to);
  void AppendRows(const ColumnBatch& batch, std::span<const uint32_t> rows, std::string* out,
                  std::vector<size_t>* ends);

  RowFrame frame_;
  FormatSettings settings_;
  std::vector<Column> columns_;
  std::vector<View> views_;
  std::vector<uint32_t> consecutive_;  // the rows at hand, if the batch has no selection
};

}  // namespace varve::sql
