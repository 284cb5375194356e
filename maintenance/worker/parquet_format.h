// The numbers of the Parquet format: magic, and the ids of fields and values in parquet.thrift.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/status.h"
#include "base/strings.h"

namespace varve::parquet {

inline constexpr std::string_view kPlainMagic = "PAR1";
inline constexpr int64_t kTrailerBytes = 8;  // the footer's size, and the magic

enum class Storage : uint8_t { kBoolean, kInt32, kInt64, kInt96, kFloat, kDouble, kBytes, kFixed };
enum class Codec : uint8_t { kNone, kSnappy, kGzip, kLzo, kBrotli, kHadoopLz4, kZstd, kLz4 };
enum class Encoding : uint8_t {
  kPlain = 0,
  kPlainDictionary = 2,
  kRunLength = 3,
  kDeltaIntegers = 5,
  kDeltaLengths = 6,
  kDeltaPrefixes = 7,
  kDictionary = 8,
  kByteStreamSplit = 9,
};

enum FileField : uint8_t { kSchemaElements = 2, kRowGroups = 4 };
enum SchemaField : uint8_t {
  kPhysicalType = 1,
  kTypeLength = 2,
  kRepetitionType = 3,
  kChildCount = 5,
  kConvertedType = 6,
  kScale = 7,
  kPrecision = 8,
  kFieldId = 9,
  kLogicalType = 10,
};
enum ConvertedType : uint8_t { kConvertedMap = 1, kConvertedList = 3 };
enum RepetitionType : uint8_t { kRequired, kOptional, kRepeated };
enum RowGroupField : uint8_t { kChunks = 1, kGroupRows = 3, kGroupOffset = 5, kGroupBytes = 6 };
enum ChunkField : uint8_t { kChunkMetadata = 3, kFirstOfPageIndex = 4, kLastOfPageIndex = 7 };
enum ChunkMetadataField : uint8_t {
  kChunkCodec = 4,
  kChunkEntries = 5,
  kChunkBytes = 7,
  kDataPageOffset = 9,
  kDictionaryOffset = 11,
  kChunkStatistics = 12,
  kBloomFilterOffset = 14,
  kBloomFilterBytes = 15,
};
enum StatisticsField : uint8_t { kOldMax = 1, kOldMin = 2, kNullCount = 3, kMax = 5, kMin = 6 };
enum PageField : uint8_t {
  kPlainPageBytes = 2,
  kPageBytes = 3,  // DuckDB does not count what encryption adds
  kDataHeader = 5,
  kDictionaryHeader = 7,
  kDataHeaderV2 = 8,
};
// The first is also that of the other two headers.
enum DataHeaderField : uint8_t {
  kPageEntries = 1,
  kValueEncoding = 2,
  kDefinitionEncoding = 3,
  kRepetitionEncoding = 4,
  kPageStatistics = 5,
};
enum DataHeaderV2Field : uint8_t {
  kValueEncodingV2 = 4,
  kDefinitionBytes = 5,
  kRepetitionBytes = 6,
  kIsCompressed = 7,
};

inline absl::Status Corrupt(std::string_view part) {
  return absl::FailedPreconditionError(StrCat("its Parquet ", part, " is corrupt"));
}

}  // namespace varve::parquet
