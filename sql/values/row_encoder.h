// Rows of batches as a client gets them: the fields of each row one after the other, each behind
// its length. The hot path of every large result.
//
// A block of rows is measured and then written, both a column at a time. Values whose bytes are
// close to those of the batch go straight into the rows; others are formatted first and copied like
// texts.
//
// Thread-safety: none. Ownership: the encoder owns its scratch memory; batches are only read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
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
    bool has_same_marks = false;  // all rows of this Append are known to be NULL, or none
    // Of the rows at hand: the places of those with a value, and for a way without a fixed width,
    // their bytes.
    std::span<const uint8_t> present;
    std::vector<std::string_view> texts;
    // What those two may point into.
    std::vector<uint8_t> places;
    std::string formatted;
  };

  static Way WayOf(const EncodedColumn& column);
  // 0: it depends on the value.
  static size_t WidthOf(Way way);
  static void FindPresent(const ColumnVector& values, std::span<const uint32_t> rows,
                          Column* column);
  void FindTexts(const ColumnVector& values, std::span<const uint32_t> rows, Column* column) const;
  // Writes the field of each present row at `base` plus its offset, and adds the size of its value
  // to that.
  static void WriteFields(const Column& column, const ColumnVector& values, const uint32_t* rows,
                          char* base, size_t* offsets);
  void AppendRows(const ColumnBatch& batch, std::span<const uint32_t> rows, std::string* out,
                  std::vector<size_t>* ends);

  RowFrame frame_;
  FormatSettings settings_;
  std::vector<Column> columns_;
  std::vector<uint32_t> consecutive_;  // the rows at hand, if the batch has no selection
};

}  // namespace varve::sql
