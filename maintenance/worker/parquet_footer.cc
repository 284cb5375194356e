#include "maintenance/worker/parquet_footer.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <span>
#include <system_error>
#include <utility>

#include "base/coding.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/thrift_value.h"

namespace varve::parquet {
namespace {

constexpr size_t kDeepestPath = 200;

// By Storage.
constexpr auto kStorageWidths = std::to_array<size_t>({1, 4, 8, 12, 4, 8, 0, 0});
constexpr auto kTypesOfStorage = std::to_array<std::string_view>(
    {"BOOLEAN", "INTEGER", "BIGINT", "", "FLOAT", "DOUBLE", "BLOB", "BLOB"});
// By ConvertedType.
constexpr auto kTypesOfConverted = std::to_array<std::string_view>(
    {"VARCHAR",   "",         "",          "",         "VARCHAR",
     "DECIMAL",   "DATE",     "",          "TIME",     "TIMESTAMP_MS",
     "TIMESTAMP", "UTINYINT", "USMALLINT", "UINTEGER", "UBIGINT",
     "TINYINT",   "SMALLINT", "INTEGER",   "BIGINT",   "JSON",
     "",          "INTERVAL"});
// By TimeUnit from 1 on; local, then in UTC.
using TypesOfUnits = std::array<std::array<std::string_view, 2>, 3>;
constexpr TypesOfUnits kTimeTypes = {{{"", ""}, {"TIME", "TIMETZ"}, {"TIME_NS", ""}}};
constexpr TypesOfUnits kTimestampTypes = {
    {{"TIMESTAMP_MS", ""}, {"TIMESTAMP", "TIMESTAMPTZ"}, {"TIMESTAMP_NS", "TIMESTAMPTZ_NS"}}};

std::string_view TypeOfTime(ThriftValue* time, const TypesOfUnits& types) {
  enum : uint8_t { kIsInUtc = 1, kUnit = 2 };
  const ThriftValue* const unit = time == nullptr ? nullptr : time->Struct(kUnit);
  if (unit == nullptr || unit->UnionField() < 1 || unit->UnionField() > std::ssize(types))
    return "";
  return types[unit->UnionField() - 1][time->Boolean(kIsInUtc).value_or(false) ? 1 : 0];
}

// Writers state a converted type wherever one exists.
std::string_view TypeName(ThriftValue* element, Storage storage) {
  enum : uint8_t { kTime = 7, kTimestamp = 8, kNull = 11, kUuid = 14, kGeometry = 17 };
  ThriftValue* const logical = element->Struct(kLogicalType);
  switch (logical == nullptr ? 0 : logical->UnionField()) {
    case kTime: return TypeOfTime(logical->Struct(kTime), kTimeTypes);
    case kTimestamp: return TypeOfTime(logical->Struct(kTimestamp), kTimestampTypes);
    case kNull: return "\"NULL\"";
    case kUuid: return "UUID";
    case kGeometry: return "GEOMETRY";
    default: break;
  }
  if (const std::optional<int64_t> converted = element->Integer(kConvertedType)) {
    return *converted >= 0 && *converted < std::ssize(kTypesOfConverted)
               ? kTypesOfConverted[*converted]
               : "";
  }
  return logical == nullptr ? kTypesOfStorage[static_cast<size_t>(storage)] : "";
}

// `path`: the repetition types from the top-level column to the leaf.
absl::StatusOr<Leaf> LeafOf(ThriftValue* element, std::span<const int64_t> path) {
  constexpr int64_t kMostDigits = 38;
  const int64_t storage = element->Integer(kPhysicalType).value_or(-1);
  if (storage < 0 || storage >= std::ssize(kStorageWidths)) return Corrupt("schema");
  Leaf leaf{.field_id = element->Integer(kFieldId).value_or(-1),
            .storage = static_cast<Storage>(storage),
            .width = kStorageWidths[storage]};
  if (leaf.storage == Storage::kFixed) {
    const int64_t width = element->Integer(kTypeLength).value_or(0);
    if (width <= 0 || width > INT32_MAX) return Corrupt("schema");
    leaf.width = static_cast<size_t>(width);
  }
  leaf.type = TypeName(element, leaf.storage);
  if (leaf.type == "DECIMAL") {
    const int64_t digits = element->Integer(kPrecision).value_or(0);
    leaf.type = digits > kMostDigits
                    ? ""
                    : StrCat("DECIMAL(", digits, ",", element->Integer(kScale).value_or(0), ")");
  }
  uint32_t depth = 0;
  for (const int64_t repetition : path) {
    if (repetition != kRequired) leaf.depths.push_back(depth);
    if (repetition == kRepeated) ++leaf.most_repetition;
    ++depth;
  }
  leaf.depths.push_back(depth);
  return leaf;
}

// Appends the repetition type of `child`. An older list lacks its annotated group, its element or
// both, which are then added as required nodes. So every list has the three levels of the standard.
void ExtendPath(ThriftValue* parent, ThriftValue* child, std::vector<int64_t>* path) {
  const int64_t repetition = child->Integer(kRepetitionType).value_or(kRequired);
  const bool is_repeated = repetition == kRepeated;
  const bool is_in_map = parent->Integer(kConvertedType) == kConvertedMap;
  const bool is_in_list = parent->Integer(kConvertedType) == kConvertedList &&
                          parent->Integer(kRepetitionType) != kRepeated;
  if (is_repeated && !is_in_map && !is_in_list) path->push_back(kRequired);
  path->push_back(repetition);
  if (is_repeated && !is_in_map && child->Integer(kChildCount) != 1) path->push_back(kRequired);
}

// Takes the children of `parent` from the front of `elements`, which lists the tree in preorder.
absl::Status TakeLeaves(ThriftValue* parent, std::span<ThriftValue>* elements,
                        std::vector<int64_t>* path, std::vector<Leaf>* leaves) {
  for (int64_t left = parent->Integer(kChildCount).value_or(0); left > 0; --left) {
    if (elements->empty() || path->size() >= kDeepestPath) return Corrupt("schema");
    ThriftValue* const child = &elements->front();
    *elements = elements->subspan(1);
    const size_t depth = path->size();
    ExtendPath(parent, child, path);
    if (child->Integer(kChildCount).value_or(0) > 0) {
      VARVE_RETURN_IF_ERROR(TakeLeaves(child, elements, path, leaves));
    } else {
      VARVE_ASSIGN_OR_RETURN(leaves->emplace_back(), LeafOf(child, *path));
    }
    path->resize(depth);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Leaf>> LeavesOf(ThriftValue* footer) {
  const std::span<ThriftValue> all = footer->List(kSchemaElements);
  if (all.empty()) return Corrupt("schema");
  std::span<ThriftValue> below_root = all.subspan(1);
  std::vector<int64_t> path;
  std::vector<Leaf> leaves;
  VARVE_RETURN_IF_ERROR(TakeLeaves(&all.front(), &below_root, &path, &leaves));
  return leaves;
}

absl::StatusOr<Chunk> ChunkOf(ThriftValue* metadata) {
  if (metadata == nullptr) return Corrupt("footer");
  const int64_t codec = metadata->Integer(kChunkCodec).value_or(-1);
  if (codec < 0 || codec > UINT8_MAX) return Corrupt("footer");
  const int64_t data = metadata->Integer(kDataPageOffset).value_or(0);
  const int64_t dictionary = metadata->Integer(kDictionaryOffset).value_or(0);
  return Chunk{.codec = static_cast<Codec>(codec),
               .offset = dictionary > 0 && dictionary < data ? dictionary : data,
               .bytes = metadata->Integer(kChunkBytes).value_or(0),
               .entries = metadata->Integer(kChunkEntries).value_or(0)};
}

// The result borrows the bytes.
absl::StatusOr<ThriftValue> ParseFooter(std::string_view bytes) {
  std::optional<ThriftValue> footer = ThriftValue::ReadStruct(&bytes);
  if (!footer.has_value()) return Corrupt("footer");
  return *std::move(footer);
}

bool IsBounded(ThriftValue* chunk) {
  ThriftValue* const metadata = chunk->Struct(kChunkMetadata);
  ThriftValue* const stated = metadata == nullptr ? nullptr : metadata->Struct(kChunkStatistics);
  if (stated == nullptr) return false;
  const std::optional<int64_t> nulls = stated->Integer(kNullCount);
  return (stated->Binary(kMin).has_value() && stated->Binary(kMax).has_value()) ||
         (nulls.has_value() && nulls == metadata->Integer(kChunkEntries));
}

}  // namespace

absl::StatusOr<std::set<int64_t>> FindUnboundedFields(std::string_view footer_bytes) {
  VARVE_ASSIGN_OR_RETURN(ThriftValue footer, ParseFooter(footer_bytes));
  VARVE_ASSIGN_OR_RETURN(const std::vector<Leaf> leaves, LeavesOf(&footer));
  std::set<int64_t> fields;
  const std::span<ThriftValue> groups = footer.List(kRowGroups);
  for (size_t group = 0; group + 1 < groups.size(); ++group) {
    const std::span<ThriftValue> chunks = groups[group].List(kChunks);
    if (chunks.size() != leaves.size()) return Corrupt("footer");
    for (size_t i = 0; i < leaves.size(); ++i) {
      if (!IsBounded(&chunks[i])) fields.insert(leaves[i].field_id);
    }
  }
  return fields;
}

absl::StatusOr<std::optional<int64_t>> FindGreatestInteger(std::string_view footer_bytes,
                                                           int64_t field_id) {
  VARVE_ASSIGN_OR_RETURN(ThriftValue footer, ParseFooter(footer_bytes));
  VARVE_ASSIGN_OR_RETURN(const std::vector<Leaf> leaves, LeavesOf(&footer));
  const auto leaf = std::ranges::find(leaves, field_id, &Leaf::field_id);
  std::optional<int64_t> greatest;
  if (leaf == leaves.end() || leaf->storage != Storage::kInt64) return greatest;
  for (ThriftValue& group : footer.List(kRowGroups)) {
    const std::span<ThriftValue> chunks = group.List(kChunks);
    if (chunks.size() != leaves.size()) return Corrupt("footer");
    ThriftValue* const metadata = chunks[leaf - leaves.begin()].Struct(kChunkMetadata);
    ThriftValue* const stated = metadata == nullptr ? nullptr : metadata->Struct(kChunkStatistics);
    const std::string_view bound = stated == nullptr ? "" : stated->Binary(kMax).value_or("");
    if (bound.size() != sizeof(int64_t)) continue;
    const auto value = static_cast<int64_t>(LoadLittleEndian<uint64_t>(bound.data()));
    greatest = std::max(greatest.value_or(value), value);
  }
  return greatest;
}

absl::StatusOr<size_t> CountLeaves(std::string_view footer_bytes) {
  VARVE_ASSIGN_OR_RETURN(ThriftValue footer, ParseFooter(footer_bytes));
  VARVE_ASSIGN_OR_RETURN(const std::vector<Leaf> leaves, LeavesOf(&footer));
  return leaves.size();
}

absl::StatusOr<std::string> File::Read(int64_t offset, int64_t size) {
  if (offset < 0 || size < 0 || offset > size_) return Corrupt("footer");
  std::string bytes(std::min(size, size_ - offset), '\0');
  if (stream_.seekg(offset).read(bytes.data(), std::ssize(bytes))) return bytes;
  return absl::UnavailableError("the worker cannot read a file");
}

absl::StatusOr<std::string> File::ReadFooter() {
  const int64_t end = size_ - kTrailerBytes;
  VARVE_ASSIGN_OR_RETURN(const std::string trailer, Read(end, kTrailerBytes));
  if (!trailer.ends_with(kPlainMagic)) return Corrupt("footer");
  const int64_t size = LoadLittleEndian<uint32_t>(trailer.data());
  return Read(end - size, size);
}

absl::StatusOr<File> File::Open(const std::string& path) {
  File file(path);
  VARVE_ASSIGN_OR_RETURN(const std::string bytes, file.ReadFooter());
  VARVE_ASSIGN_OR_RETURN(ThriftValue footer, ParseFooter(bytes));
  VARVE_ASSIGN_OR_RETURN(file.leaves_, LeavesOf(&footer));
  for (ThriftValue& stated : footer.List(kRowGroups)) {
    RowGroup& group = file.row_groups_.emplace_back();
    group.rows = stated.Integer(kGroupRows).value_or(-1);
    for (ThriftValue& chunk : stated.List(kChunks)) {
      VARVE_ASSIGN_OR_RETURN(group.chunks.emplace_back(), ChunkOf(chunk.Struct(kChunkMetadata)));
    }
    if (group.rows < 0 || group.rows > INT32_MAX || group.chunks.size() != file.leaves_.size()) {
      return Corrupt("footer");
    }
  }
  return file;
}

absl::StatusOr<int64_t> File::RemoveBloomFilters(const std::string& path,
                                                 absl::FunctionRef<bool(const Leaf&)> is_chosen) {
  File file(path);
  VARVE_ASSIGN_OR_RETURN(const std::string before, file.ReadFooter());
  VARVE_ASSIGN_OR_RETURN(ThriftValue footer, ParseFooter(before));
  VARVE_ASSIGN_OR_RETURN(const std::vector<Leaf> leaves, LeavesOf(&footer));
  for (ThriftValue& group : footer.List(kRowGroups)) {
    const std::span<ThriftValue> chunks = group.List(kChunks);
    if (chunks.size() != leaves.size()) return Corrupt("footer");
    for (size_t i = 0; i < leaves.size(); ++i) {
      ThriftValue* const metadata = chunks[i].Struct(kChunkMetadata);
      if (metadata == nullptr || !is_chosen(leaves[i])) continue;
      metadata->Erase(kBloomFilterOffset);
      metadata->Erase(kBloomFilterBytes);
    }
  }
  std::string tail;
  footer.AppendTo(&tail);
  const int64_t shrunk = std::ssize(before) - std::ssize(tail);
  PutLittleEndian(&tail, static_cast<uint32_t>(tail.size()));
  tail.append(kPlainMagic);
  std::error_code error;
  std::filesystem::resize_file(path, file.size_ - kTrailerBytes - before.size(), error);
  if (error || !(std::ofstream(path, std::ios::binary | std::ios::app) << tail).flush()) {
    return absl::UnavailableError("the worker cannot write a file");
  }
  return shrunk;
}

}  // namespace varve::parquet
