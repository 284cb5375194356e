#include "maintenance/worker/parquet_encodings.h"

#include <algorithm>
#include <cassert>
#include <climits>
#include <string>
#include <utility>

#include "absl/numeric/int128.h"
#include "base/coding.h"
#include "base/strings.h"

namespace varve::parquet {
namespace {

constexpr int kWidestRun = 32;
constexpr int kWidestDelta = 64;
constexpr uint64_t kLongestRun = uint64_t{1} << 32;

// Fewer if there are no more.
std::string_view TakeUpTo(uint64_t size, std::string_view* bytes) {
  const std::string_view taken = bytes->substr(0, size);
  bytes->remove_prefix(taken.size());
  return taken;
}

bool TakeExactly(uint64_t size, std::string_view* bytes, std::string_view* taken) {
  *taken = TakeUpTo(size, bytes);
  return taken->size() == size;
}

bool UnpackBits(std::string_view bytes, uint64_t first_bit, int width, uint64_t* number) {
  if (first_bit + width > bytes.size() * CHAR_BIT) return false;
  absl::uint128 window = 0;
  for (uint64_t i = (first_bit + width + CHAR_BIT - 1) / CHAR_BIT; i > first_bit / CHAR_BIT; --i) {
    window = window << CHAR_BIT | static_cast<uint8_t>(bytes[i - 1]);
  }
  *number = absl::Uint128Low64(window >> static_cast<int>(first_bit % CHAR_BIT) &
                               ((absl::uint128(1) << width) - 1));
  return true;
}

std::string_view BooleanValue(uint64_t bit) {
  return std::string_view("\0\1", 2).substr(bit, 1);
}

// DELTA_BINARY_PACKED: blocks with a least delta, of miniblocks with a width.
class DeltaDecoder {
 public:
  explicit DeltaDecoder(std::string_view bytes) : bytes_(bytes) {
    uint64_t block_size = 0;
    uint64_t first = 0;
    if (GetVarint64(&bytes_, &block_size) && GetVarint64(&bytes_, &miniblocks_) &&
        GetVarint64(&bytes_, &left_) && GetVarint64(&bytes_, &first) && miniblocks_ > 0 &&
        block_size < kLongestRun && left_ < kLongestRun) {
      miniblock_size_ = block_size / miniblocks_;
    }
    last_ = static_cast<uint64_t>(ZigZagDecode(first));
  }

  bool Next(uint64_t* number) {
    if (left_ == 0 || miniblock_size_ == 0) return false;
    --left_;
    if (std::exchange(has_begun_, true)) {
      uint64_t delta = 0;
      if (unread_ == 0 && !BeginMiniblock()) return false;
      if (!UnpackBits(miniblock_, (miniblock_size_ - unread_--) * width_, width_, &delta)) {
        return false;
      }
      last_ += least_delta_ + delta;
    }
    *number = last_;
    return true;
  }

  // What follows the last number.
  std::string_view Rest() const {
    DeltaDecoder ahead = *this;
    for (uint64_t skipped = 0; ahead.Next(&skipped);) {
    }
    return ahead.bytes_;
  }

 private:
  bool BeginMiniblock() {
    if (widths_.empty()) {
      uint64_t least = 0;
      if (!GetVarint64(&bytes_, &least) || !TakeExactly(miniblocks_, &bytes_, &widths_)) {
        return false;
      }
      least_delta_ = static_cast<uint64_t>(ZigZagDecode(least));
    }
    width_ = static_cast<uint8_t>(TakeUpTo(1, &widths_).front());
    miniblock_ = TakeUpTo(miniblock_size_ * width_ / CHAR_BIT, &bytes_);
    unread_ = miniblock_size_;
    return width_ <= kWidestDelta;
  }

  std::string_view bytes_;
  uint64_t miniblocks_ = 0;      // of a block
  uint64_t miniblock_size_ = 0;  // 0: the header is corrupt
  uint64_t left_ = 0;
  bool has_begun_ = false;
  uint64_t last_ = 0;
  uint64_t least_delta_ = 0;
  std::string_view widths_;  // of the block's further miniblocks
  std::string_view miniblock_;
  int width_ = 0;
  uint64_t unread_ = 0;  // in the miniblock
};

class PlainValues final : public ValueDecoder {
 public:
  PlainValues(std::string_view bytes, size_t width) : bytes_(bytes), width_(width) {}
  bool Next(std::string_view* value) override {
    auto size = static_cast<uint32_t>(width_);
    return (width_ > 0 || GetLittleEndian(&bytes_, &size)) && TakeExactly(size, &bytes_, value);
  }

 private:
  std::string_view bytes_;
  const size_t width_;
};

class PlainBooleans final : public ValueDecoder {
 public:
  explicit PlainBooleans(std::string_view bytes) : bytes_(bytes) {}
  bool Next(std::string_view* value) override {
    uint64_t bit = 0;
    if (!UnpackBits(bytes_, next_++, 1, &bit)) return false;
    *value = BooleanValue(bit);
    return true;
  }

 private:
  const std::string_view bytes_;
  uint64_t next_ = 0;
};

class BooleanRuns final : public ValueDecoder {
 public:
  explicit BooleanRuns(std::string_view bytes) : runs_(RunDecoder::TakeSized(&bytes, 1)) {}
  bool Next(std::string_view* value) override {
    uint32_t bit = 0;
    if (!runs_.Next(&bit)) return false;
    *value = BooleanValue(bit);
    return true;
  }

 private:
  RunDecoder runs_;
};

class DictionaryValues final : public ValueDecoder {
 public:
  DictionaryValues(RunDecoder indexes, std::span<const std::string_view> dictionary)
      : indexes_(indexes), dictionary_(dictionary) {}
  bool Next(std::string_view* value) override {
    uint32_t index = 0;
    if (!indexes_.Next(&index) || index >= dictionary_.size()) return false;
    *value = dictionary_[index];
    return true;
  }

 private:
  RunDecoder indexes_;
  const std::span<const std::string_view> dictionary_;
};

class DeltaIntegers final : public ValueDecoder {
 public:
  DeltaIntegers(std::string_view bytes, size_t width) : numbers_(bytes), width_(width) {}
  bool Next(std::string_view* value) override {
    uint64_t number = 0;
    if (!numbers_.Next(&number)) return false;
    value_.clear();
    PutLittleEndian(&value_, number);
    *value = std::string_view(value_).substr(0, width_);
    return true;
  }

 private:
  DeltaDecoder numbers_;
  const size_t width_;
  std::string value_;
};

class DeltaLengths final : public ValueDecoder {
 public:
  explicit DeltaLengths(std::string_view bytes) : lengths_(bytes), bytes_(lengths_.Rest()) {}
  bool Next(std::string_view* value) override {
    uint64_t length = 0;
    return lengths_.Next(&length) && TakeExactly(static_cast<uint32_t>(length), &bytes_, value);
  }

 private:
  DeltaDecoder lengths_;
  std::string_view bytes_;
};

class DeltaPrefixes final : public ValueDecoder {
 public:
  explicit DeltaPrefixes(std::string_view bytes) : prefixes_(bytes), suffixes_(prefixes_.Rest()) {}
  bool Next(std::string_view* value) override {
    uint64_t prefix = 0;
    std::string_view suffix;
    if (!prefixes_.Next(&prefix) || static_cast<uint32_t>(prefix) > value_.size() ||
        !suffixes_.Next(&suffix)) {
      return false;
    }
    value_.resize(static_cast<uint32_t>(prefix));
    *value = value_.append(suffix);
    return true;
  }

 private:
  DeltaDecoder prefixes_;
  DeltaLengths suffixes_;
  std::string value_;
};

// All first bytes, then all second bytes, and so on.
class SplitValues final : public ValueDecoder {
 public:
  SplitValues(std::string_view bytes, size_t width)
      : bytes_(bytes), count_(bytes.size() / width), value_(width, '\0') {}
  bool Next(std::string_view* value) override {
    if (next_ == count_) return false;
    for (size_t i = 0; i < value_.size(); ++i) value_[i] = bytes_[i * count_ + next_];
    ++next_;
    *value = value_;
    return true;
  }

 private:
  const std::string_view bytes_;
  const size_t count_;
  size_t next_ = 0;
  std::string value_;
};

}  // namespace

RunDecoder::RunDecoder(std::string_view bytes, int width) : bytes_(bytes), width_(width) {
  assert(width >= 0 && width <= kWidestRun);
}

RunDecoder RunDecoder::TakeSized(std::string_view* bytes, int width) {
  uint32_t size = 0;
  if (width == 0 || !GetLittleEndian(bytes, &size)) return {"", width};
  return {TakeUpTo(size, bytes), width};
}

bool RunDecoder::BeginRun() {
  uint64_t header = 0;
  if (!GetVarint64(&bytes_, &header) || header >= kLongestRun) return false;
  is_packed_ = (header & 1) != 0;
  left_ = (header >> 1) * (is_packed_ ? CHAR_BIT : 1);
  run_ = TakeUpTo(((is_packed_ ? left_ : 1) * width_ + CHAR_BIT - 1) / CHAR_BIT, &bytes_);
  bit_ = 0;
  return true;
}

bool RunDecoder::Next(uint32_t* number) {
  uint64_t unpacked = 0;
  if (width_ > 0) {
    while (left_ == 0) {
      if (!BeginRun()) return false;
    }
    if (!UnpackBits(run_, bit_, width_, &unpacked)) return false;
    --left_;
    if (is_packed_) bit_ += width_;
  }
  *number = static_cast<uint32_t>(unpacked);
  return true;
}

absl::StatusOr<std::unique_ptr<ValueDecoder>> ValueDecoder::Create(
    Encoding encoding, const Leaf& leaf, std::string_view bytes,
    std::span<const std::string_view> dictionary) {
  const bool is_boolean = leaf.storage == Storage::kBoolean;
  switch (encoding) {
    case Encoding::kPlain:
      if (is_boolean) return std::make_unique<PlainBooleans>(bytes);
      return std::make_unique<PlainValues>(bytes, leaf.width);
    case Encoding::kPlainDictionary:
    case Encoding::kDictionary: {
      uint8_t width = 1;  // a page of NULLs may lack it, and then has no index
      if (GetLittleEndian(&bytes, &width) && width > kWidestRun) return Corrupt("page");
      return std::make_unique<DictionaryValues>(RunDecoder(bytes, width), dictionary);
    }
    case Encoding::kRunLength:
      if (is_boolean) return std::make_unique<BooleanRuns>(bytes);
      break;
    case Encoding::kDeltaIntegers:
      if (leaf.storage != Storage::kInt32 && leaf.storage != Storage::kInt64) break;
      return std::make_unique<DeltaIntegers>(bytes, leaf.width);
    case Encoding::kDeltaLengths:
      if (leaf.storage == Storage::kBytes) return std::make_unique<DeltaLengths>(bytes);
      break;
    case Encoding::kDeltaPrefixes:
      if (leaf.storage != Storage::kBytes && leaf.storage != Storage::kFixed) break;
      return std::make_unique<DeltaPrefixes>(bytes);
    case Encoding::kByteStreamSplit:
      if (is_boolean || leaf.width == 0) break;
      return std::make_unique<SplitValues>(bytes, leaf.width);
  }
  return absl::FailedPreconditionError(
      StrCat("it has the unsupported Parquet encoding ", static_cast<int>(encoding)));
}

}  // namespace varve::parquet
