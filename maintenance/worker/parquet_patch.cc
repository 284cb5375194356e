#include "maintenance/worker/parquet_patch.h"

#include <cassert>
#include <fstream>
#include <map>
#include <optional>
#include <string_view>

#include "base/coding.h"
#include "base/status.h"
#include "maintenance/worker/parquet_footer.h"
#include "maintenance/worker/thrift_value.h"

namespace varve::parquet {
namespace {

using NumbersByOffset = std::map<int64_t, int64_t>;

void AddNumbers(std::string_view plain, int64_t offset, NumbersByOffset* numbers) {
  for (size_t at = 0; at + sizeof(int64_t) <= plain.size(); at += sizeof(int64_t)) {
    (*numbers)[offset + static_cast<int64_t>(at)] =
        static_cast<int64_t>(LoadLittleEndian<uint64_t>(&plain[at]));
  }
}

// Returns whether the dictionary has all values of the chunk.
absl::StatusOr<bool> AddDictionary(File* file, const Chunk& chunk, NumbersByOffset* numbers) {
  if (chunk.codec != Codec::kNone) return false;
  VARVE_ASSIGN_OR_RETURN(const std::string bytes, file->Read(chunk.offset, chunk.bytes));
  for (std::string_view pages = bytes; !pages.empty();) {
    std::optional<ThriftValue> header = ThriftValue::ReadStruct(&pages);
    if (!header.has_value()) return Corrupt("page header");
    const int64_t size = header->Integer(kPageBytes).value_or(-1);
    if (size < 0 || size > std::ssize(pages)) return Corrupt("page header");
    ThriftValue* const of_data = header->Struct(kDataHeader);
    if (header->Struct(kDictionaryHeader) != nullptr) {
      AddNumbers(pages.substr(0, size), chunk.offset + (pages.data() - bytes.data()), numbers);
    } else if (of_data == nullptr || of_data->Struct(kPageStatistics) != nullptr ||
               of_data->Integer(kValueEncoding) != static_cast<int64_t>(Encoding::kDictionary)) {
      return false;
    }
    pages.remove_prefix(size);
  }
  return true;
}

absl::Status AddBounds(File* file, size_t leaf, NumbersByOffset* numbers) {
  VARVE_ASSIGN_OR_RETURN(const std::string bytes, file->ReadFooter());
  const int64_t start = file->size() - kTrailerBytes - std::ssize(bytes);
  std::string_view unread = bytes;
  std::optional<ThriftValue> footer = ThriftValue::ReadStruct(&unread);
  if (!footer.has_value()) return Corrupt("footer");
  for (ThriftValue& group : footer->List(kRowGroups)) {
    ThriftValue* const metadata = group.List(kChunks)[leaf].Struct(kChunkMetadata);
    assert(metadata != nullptr && !metadata->Integer(kBloomFilterOffset).has_value());
    ThriftValue* const statistics = metadata->Struct(kChunkStatistics);
    if (statistics == nullptr) continue;
    for (const StatisticsField field : {kOldMax, kOldMin, kMax, kMin}) {
      if (const std::optional<std::string_view> bound = statistics->Binary(field)) {
        AddNumbers(*bound, start + (bound->data() - bytes.data()), numbers);
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<bool> MapIntegersInPlace(const std::string& path, size_t leaf,
                                        absl::FunctionRef<int64_t(int64_t)> map) {
  VARVE_ASSIGN_OR_RETURN(File file, File::Open(path));
  assert(leaf < file.leaves().size() && file.leaves()[leaf].storage == Storage::kInt64);
  NumbersByOffset numbers;
  for (const RowGroup& group : file.row_groups()) {
    VARVE_ASSIGN_OR_RETURN(const bool has_all, AddDictionary(&file, group.chunks[leaf], &numbers));
    if (!has_all) return false;
  }
  VARVE_RETURN_IF_ERROR(AddBounds(&file, leaf, &numbers));
  std::fstream out(path, std::ios::binary | std::ios::in | std::ios::out);
  for (const auto& [offset, number] : numbers) {
    std::string bytes;
    PutLittleEndian(&bytes, static_cast<uint64_t>(map(number)));
    out.seekp(offset) << bytes;
  }
  if (!out.flush()) return absl::UnavailableError("the worker cannot write a file");
  return true;
}

}  // namespace varve::parquet
