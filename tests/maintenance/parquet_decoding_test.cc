#include <algorithm>
#include <cstdint>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "maintenance/worker/parquet_codecs.h"
#include "maintenance/worker/parquet_encodings.h"

namespace varve::parquet {
namespace {

using namespace std::string_view_literals;

// Up to the first that is corrupt, and no more than `most`.
std::vector<std::string> DecodeValues(Encoding encoding, const Leaf& leaf, std::string_view bytes,
                                      size_t most) {
  const std::vector<std::string_view> dictionary = {"zero", "one!"};
  const auto decoder = ValueDecoder::Create(encoding, leaf, bytes, dictionary);
  std::vector<std::string> values;
  for (std::string_view value; decoder.ok() && values.size() < most && (*decoder)->Next(&value);) {
    values.emplace_back(value);
  }
  return values;
}

struct SamplePage {
  Encoding encoding;
  Leaf leaf;
  std::string_view bytes;
  std::vector<std::string> values;
};

std::vector<SamplePage> SamplePages() {
  const Leaf text{.storage = Storage::kBytes};
  const Leaf number{.storage = Storage::kInt32, .width = 4};
  const auto int32 = [](char low) { return std::string({low, 0, 0, 0}); };
  return {
      {Encoding::kPlain, text, "\x01\0\0\0x\x02\0\0\0yz"sv, {"x", "yz"}},
      // Indexes of one bit: a run of two ones, and a run of one zero.
      {Encoding::kDictionary, text, "\x01\x04\x01\x02\x00"sv, {"one!", "one!", "zero"}},
      // Blocks of 128 in four parts; three values from 5 on, with a least delta of 2 and no bits.
      {Encoding::kDeltaIntegers,
       number,
       "\x80\x01\x04\x03\x0a\x04\0\0\0\0"sv,
       {int32(5), int32(7), int32(9)}},
      {Encoding::kDeltaLengths, text, "\x80\x01\x04\x02\x02\x02\0\0\0\0xyz"sv, {"x", "yz"}},
  };
}

TEST(ParquetDecodingTest, ATruncatedPageGivesNoOtherValue) {
  for (const SamplePage& page : SamplePages()) {
    EXPECT_EQ(DecodeValues(page.encoding, page.leaf, page.bytes, page.values.size()), page.values);
    for (size_t size = 0; size < page.bytes.size(); ++size) {
      const std::string truncated(page.bytes.substr(0, size));
      const auto values = DecodeValues(page.encoding, page.leaf, truncated, page.values.size());
      ASSERT_LT(values.size(), page.values.size()) << size;
      EXPECT_TRUE(std::equal(values.begin(), values.end(), page.values.begin())) << size;
    }
  }
}

TEST(ParquetDecodingTest, AnIndexBeyondTheDictionaryIsCorrupt) {
  EXPECT_TRUE(DecodeValues(Encoding::kDictionary, {}, "\x02\x02\x02"sv, 1).empty());
}

TEST(ParquetDecodingTest, DamagedPagesGiveValuesOfTheirWidthOrNone) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the same in each run
  for (const SamplePage& page : SamplePages()) {
    for (int round = 0; round < 2'000; ++round) {
      std::string damaged(page.bytes);
      for (int i = 0; i < 2; ++i) damaged[random() % damaged.size()] = static_cast<char>(random());
      for (const std::string& value : DecodeValues(page.encoding, page.leaf, damaged, 300)) {
        ASSERT_TRUE(page.leaf.width == 0 ? value.size() <= damaged.size()
                                         : value.size() == page.leaf.width);
      }
    }
  }
}

TEST(ParquetDecodingTest, APageOfAnotherSizeThanItsHeaderSaysIsCorrupt) {
  constexpr std::string_view kSnappyOfAbc =
      "\x03\x08"
      "abc";
  EXPECT_EQ(Decompress(Codec::kSnappy, kSnappyOfAbc, 3).value_or(""), "abc");
  for (const int64_t size : {-1, 2, 4}) {
    EXPECT_FALSE(Decompress(Codec::kSnappy, kSnappyOfAbc, size).ok()) << size;
  }
  for (const Codec codec : {Codec::kGzip, Codec::kBrotli, Codec::kZstd, Codec::kLz4, Codec::kLzo}) {
    EXPECT_FALSE(Decompress(codec, "\xff\xff\xff\xff", 3).ok());
  }
}

TEST(ParquetDecodingTest, AGzipPageMayHaveSeveralMembers) {
  const std::string member(
      "\x1f\x8b\x08\x00\x00\x00\x00\x00\x02\x03\x4b\x4c\x4a\x06\x00\xc2\x41\x24\x35\x03\x00\x00\x00"sv);
  EXPECT_EQ(Decompress(Codec::kGzip, member + member, 6).value_or(""), "abcabc");
  EXPECT_FALSE(Decompress(Codec::kGzip, member + member, 7).ok());
}

}  // namespace
}  // namespace varve::parquet
