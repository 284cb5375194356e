#include "maintenance/worker/parquet_codecs.h"

#include <brotli/decode.h>
#include <lz4.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>

#include "base/strings.h"

namespace varve::parquet {
namespace {

// These say whether the page fills `plain`.

bool FromSnappy(std::string_view page, std::string* plain) {
  size_t size = 0;
  return snappy::GetUncompressedLength(page.data(), page.size(), &size) && size == plain->size() &&
         snappy::RawUncompress(page.data(), page.size(), plain->data());
}

bool FromGzip(std::string_view page, std::string* plain) {
  constexpr int kDetectsHeader = 32;
  z_stream stream{};
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(page.data()));
  stream.avail_in = static_cast<uInt>(page.size());
  stream.next_out = reinterpret_cast<Bytef*>(plain->data());
  stream.avail_out = static_cast<uInt>(plain->size());
  if (inflateInit2(&stream, MAX_WBITS + kDetectsHeader) != Z_OK) return false;
  int result = inflate(&stream, Z_FINISH);
  // A page may consist of several members.
  while (result == Z_STREAM_END && stream.avail_out > 0 && inflateReset(&stream) == Z_OK) {
    result = inflate(&stream, Z_FINISH);
  }
  const bool is_full = result == Z_STREAM_END && stream.avail_out == 0;
  inflateEnd(&stream);
  return is_full;
}

bool FromBrotli(std::string_view page, std::string* plain) {
  size_t size = plain->size();
  return BrotliDecoderDecompress(page.size(), reinterpret_cast<const uint8_t*>(page.data()), &size,
                                 reinterpret_cast<uint8_t*>(plain->data())) ==
             BROTLI_DECODER_RESULT_SUCCESS &&
         size == plain->size();
}

bool FromZstd(std::string_view page, std::string* plain) {
  return ZSTD_decompress(plain->data(), plain->size(), page.data(), page.size()) == plain->size();
}

bool FromLz4(std::string_view page, std::string* plain) {
  return LZ4_decompress_safe(page.data(), plain->data(), static_cast<int>(page.size()),
                             static_cast<int>(plain->size())) == std::ssize(*plain);
}

}  // namespace

absl::StatusOr<std::string> Decompress(Codec codec, std::string_view page, int64_t size) {
  if (size < 0 || size > INT32_MAX || page.size() > INT32_MAX) return Corrupt("page");
  if (codec == Codec::kNone || size == 0) return std::string(page.substr(0, size));
  std::string plain(size, '\0');
  bool is_full = false;
  switch (codec) {
    case Codec::kSnappy: is_full = FromSnappy(page, &plain); break;
    case Codec::kGzip: is_full = FromGzip(page, &plain); break;
    case Codec::kBrotli: is_full = FromBrotli(page, &plain); break;
    case Codec::kZstd: is_full = FromZstd(page, &plain); break;
    case Codec::kLz4: is_full = FromLz4(page, &plain); break;
    default:
      return absl::FailedPreconditionError(
          StrCat("it has the unsupported Parquet codec ", static_cast<int>(codec)));
  }
  if (!is_full) return Corrupt("page");
  return plain;
}

}  // namespace varve::parquet
