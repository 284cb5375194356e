// Decodes the levels and values of a Parquet page, one at a time.
//
// Thread-safety: one thread. Ownership: decoders borrow their bytes, and the dictionary.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "absl/status/statusor.h"
#include "maintenance/worker/parquet_footer.h"

namespace varve::parquet {

// Runs of one number, and runs of bit-packed ones.
class RunDecoder {
 public:
  RunDecoder() = default;
  // With a width of 0, it gives zeros without end. Requires: the width is at most 32.
  RunDecoder(std::string_view bytes, int width);
  // Takes them from the front of `bytes`, where their size comes first.
  static RunDecoder TakeSized(std::string_view* bytes, int width);

  // false: the bytes have ended.
  bool Next(uint32_t* number);

 private:
  bool BeginRun();

  std::string_view bytes_;
  int width_ = 0;
  uint64_t left_ = 0;  // in the run
  bool is_packed_ = false;
  std::string_view run_;
  uint64_t bit_ = 0;  // of the next number in it
};

class ValueDecoder {
 public:
  // FailedPrecondition: the encoding is unknown, or not one for the leaf.
  static absl::StatusOr<std::unique_ptr<ValueDecoder>> Create(
      Encoding encoding, const Leaf& leaf, std::string_view bytes,
      std::span<const std::string_view> dictionary);
  virtual ~ValueDecoder() = default;

  // The value's bytes as the plain encoding has them, without a length; a boolean is one byte. They
  // are valid until the next call or, from a plain page, as long as that. false: it is corrupt.
  virtual bool Next(std::string_view* value) = 0;
};

}  // namespace varve::parquet
