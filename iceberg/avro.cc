#include "iceberg/avro.h"

#include <zlib.h>

#include <cassert>
#include <utility>

#include "base/coding.h"
#include "base/status.h"

namespace varve::iceberg {
namespace {

constexpr std::string_view kSyncMarker = "\x8f\x1d\xc4\x62varve\xe7\x03\x9b\x5a\xd1\x76\xb8";
static_assert(kSyncMarker.size() == 16);

// Avro wants the stream without zlib's header and checksum.
absl::StatusOr<std::string> Deflate(std::string_view bytes) {
  constexpr size_t kHeaderBytes = 2;
  constexpr size_t kChecksumBytes = 4;
  uLongf size = compressBound(bytes.size());
  std::string packed(size, '\0');
  if (compress(reinterpret_cast<Bytef*>(packed.data()), &size,
               reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()) != Z_OK) {
    return absl::ResourceExhaustedError("cannot compress a manifest");
  }
  return packed.substr(kHeaderBytes, size - kHeaderBytes - kChecksumBytes);
}

}  // namespace

void AvroEncoder::Long(int64_t value) {
  PutVarint64(&data_, ZigZagEncode(value));
}

void AvroEncoder::Bytes(std::string_view bytes) {
  Long(std::ssize(bytes));
  Fixed(bytes);
}

void AvroEncoder::Array(int64_t count, const AvroEncoder& items) {
  assert(count > 0 || items.data().empty());
  if (count > 0) Long(count);
  Fixed(items.data());
  Long(0);
}

absl::StatusOr<std::string> WriteAvroFile(std::string schema, AvroMetadata metadata, int64_t count,
                                          const AvroEncoder& records) {
  metadata["avro.schema"] = std::move(schema);
  metadata["avro.codec"] = "deflate";
  AvroEncoder pairs;
  for (const auto& [key, value] : metadata) {
    pairs.Bytes(key);
    pairs.Bytes(value);
  }
  AvroEncoder file;
  file.Fixed("Obj\1");
  file.Array(std::ssize(metadata), pairs);
  file.Fixed(kSyncMarker);
  if (count > 0) {
    VARVE_ASSIGN_OR_RETURN(const std::string block, Deflate(records.data()));
    file.Long(count);
    file.Bytes(block);
    file.Fixed(kSyncMarker);
  }
  return file.data();
}

}  // namespace varve::iceberg
