#include "maintenance/worker/parquet_pages.h"

#include <bit>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "maintenance/worker/parquet_codecs.h"
#include "maintenance/worker/parquet_encodings.h"
#include "maintenance/worker/thrift_value.h"

namespace varve::parquet {
namespace {

// A header has no stated size. Its statistics can make it long.
constexpr int64_t kUsualHeaderBytes = 1 << 10;
constexpr int64_t kLongestHeaderBytes = 16 << 20;

Encoding EncodingIn(ThriftValue* header, int64_t field) {
  return static_cast<Encoding>(header->Integer(field).value_or(UINT8_MAX));
}

class ChunkReader {
 public:
  ChunkReader(File* file, const Leaf* leaf, const Chunk* chunk,
              absl::FunctionRef<bool(const Entry&)> visit)
      : file_(*file), leaf_(*leaf), chunk_(*chunk), visit_(visit) {}

  absl::Status Run() {
    while (left_ > 0) {
      VARVE_ASSIGN_OR_RETURN(ThriftValue header, ReadHeader());
      const int64_t size = header.Integer(kPageBytes).value_or(-1);
      const int64_t plain_size = header.Integer(kPlainPageBytes).value_or(-1);
      VARVE_ASSIGN_OR_RETURN(const std::string page, file_.Read(offset_, size));
      offset_ += std::ssize(page);
      if (ThriftValue* const of_dictionary = header.Struct(kDictionaryHeader)) {
        VARVE_RETURN_IF_ERROR(ReadDictionary(of_dictionary, page, plain_size));
      } else if (ThriftValue* const of_data = header.Struct(kDataHeader)) {
        VARVE_RETURN_IF_ERROR(ReadData(of_data, page, plain_size));
      } else if (ThriftValue* const of_data_v2 = header.Struct(kDataHeaderV2)) {
        VARVE_RETURN_IF_ERROR(ReadDataV2(of_data_v2, page, plain_size));
      }
    }
    return absl::OkStatus();
  }

 private:
  int repetition_width() const { return static_cast<int>(std::bit_width(leaf_.most_repetition)); }
  int definition_width() const { return static_cast<int>(std::bit_width(leaf_.depths.size() - 1)); }

  absl::StatusOr<ThriftValue> ReadHeader() {
    for (const int64_t size : {kUsualHeaderBytes, kLongestHeaderBytes}) {
      VARVE_ASSIGN_OR_RETURN(header_, file_.Read(offset_, size));
      std::string_view rest = header_;
      std::optional<ThriftValue> header = ThriftValue::ReadStruct(&rest);
      if (!header.has_value()) continue;
      if (header->Integer(kPageBytes).value_or(-1) < 0) break;
      offset_ += std::ssize(header_) - std::ssize(rest);
      return *std::move(header);
    }
    return Corrupt("page header");
  }

  absl::Status ReadDictionary(ThriftValue* header, std::string_view page, int64_t plain_size) {
    dictionary_.clear();
    VARVE_ASSIGN_OR_RETURN(dictionary_page_, Decompress(chunk_.codec, page, plain_size));
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<ValueDecoder> values,
                           ValueDecoder::Create(Encoding::kPlain, leaf_, dictionary_page_, {}));
    for (int64_t count = header->Integer(kPageEntries).value_or(0); count > 0; --count) {
      if (!values->Next(&dictionary_.emplace_back())) return Corrupt("dictionary");
    }
    return absl::OkStatus();
  }

  absl::Status ReadData(ThriftValue* header, std::string_view page, int64_t plain_size) {
    if ((repetition_width() > 0 &&
         EncodingIn(header, kRepetitionEncoding) != Encoding::kRunLength) ||
        (definition_width() > 0 &&
         EncodingIn(header, kDefinitionEncoding) != Encoding::kRunLength)) {
      return absl::FailedPreconditionError("its Parquet levels have an unsupported encoding");
    }
    VARVE_ASSIGN_OR_RETURN(const std::string plain, Decompress(chunk_.codec, page, plain_size));
    std::string_view rest = plain;
    const RunDecoder repetitions = RunDecoder::TakeSized(&rest, repetition_width());
    const RunDecoder definitions = RunDecoder::TakeSized(&rest, definition_width());
    return VisitEntries(header, repetitions, definitions, EncodingIn(header, kValueEncoding), rest);
  }

  // Its levels are not compressed.
  absl::Status ReadDataV2(ThriftValue* header, std::string_view page, int64_t plain_size) {
    const int64_t first = header->Integer(kRepetitionBytes).value_or(-1);
    const int64_t second = header->Integer(kDefinitionBytes).value_or(-1);
    if (first < 0 || second < 0 || first > std::ssize(page) - second || plain_size < 0) {
      return Corrupt("page");
    }
    const Codec codec = header->Boolean(kIsCompressed).value_or(true) ? chunk_.codec : Codec::kNone;
    VARVE_ASSIGN_OR_RETURN(const std::string values, Decompress(codec, page.substr(first + second),
                                                                plain_size - first - second));
    return VisitEntries(header, RunDecoder(page.substr(0, first), repetition_width()),
                        RunDecoder(page.substr(first, second), definition_width()),
                        EncodingIn(header, kValueEncodingV2), values);
  }

  absl::Status VisitEntries(ThriftValue* header, RunDecoder repetitions, RunDecoder definitions,
                            Encoding encoding, std::string_view bytes) {
    const int64_t count = header->Integer(kPageEntries).value_or(-1);
    if (count < 0 || count > left_) return Corrupt("page");
    left_ -= count;
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<ValueDecoder> values,
                           ValueDecoder::Create(encoding, leaf_, bytes, dictionary_));
    for (int64_t i = 0; i < count; ++i) {
      Entry entry;
      uint32_t level = 0;
      if (!repetitions.Next(&entry.repetition) || !definitions.Next(&level) ||
          level >= leaf_.depths.size()) {
        return Corrupt("page");
      }
      entry.depth = leaf_.depths[level];
      const bool has_value = level + 1 == leaf_.depths.size();
      if ((has_value && !values->Next(&entry.value.emplace())) || !visit_(entry)) {
        return Corrupt("page");
      }
    }
    return absl::OkStatus();
  }

  File& file_;
  const Leaf& leaf_;
  const Chunk& chunk_;
  const absl::FunctionRef<bool(const Entry&)> visit_;
  int64_t offset_ = chunk_.offset;
  int64_t left_ = chunk_.entries;
  std::string header_;  // which the parsed one borrows
  std::string dictionary_page_;
  std::vector<std::string_view> dictionary_;
};

}  // namespace

absl::Status ForEachEntry(File* file, const Leaf& leaf, const Chunk& chunk,
                          absl::FunctionRef<bool(const Entry&)> visit) {
  return ChunkReader(file, &leaf, &chunk, visit).Run();
}

}  // namespace varve::parquet
