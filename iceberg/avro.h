// Writes Avro's binary encoding and object container files (Avro specification 1.11).
//
// Not libavro: it drops the attributes that carry Iceberg's field ids, and writes no file metadata.
//
// Thread-safety: as a string.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace varve::iceberg {

class AvroEncoder {
 public:
  // Also for `int`, and for the number of items in a block of an array or a map.
  void Long(int64_t value);
  // Also for `string`.
  void Bytes(std::string_view bytes);
  // Also for a value that is encoded already.
  void Fixed(std::string_view bytes) { data_.append(bytes); }
  // Of a union of null and another type. Its value follows if it is there.
  void Optional(bool is_there) { Long(is_there ? 1 : 0); }
  // Also for a map.
  void Array(int64_t count, const AvroEncoder& items);

  const std::string& data() const { return data_; }

 private:
  std::string data_;
};

using AvroMetadata = std::map<std::string, std::string>;

// One deflated block. The same arguments give the same bytes.
absl::StatusOr<std::string> WriteAvroFile(std::string schema, AvroMetadata metadata, int64_t count,
                                          const AvroEncoder& records);

}  // namespace varve::iceberg
