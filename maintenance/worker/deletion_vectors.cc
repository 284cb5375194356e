#include "maintenance/worker/deletion_vectors.h"

#include <roaring/roaring.h>
#include <zlib.h>

#include <cassert>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "base/coding.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

constexpr std::string_view kPuffinMagic = "PFA1";
constexpr std::string_view kVectorMagic = "\xd1\xd3\x39\x64";
constexpr size_t kPuffinTail = 12;  // the size of the footer's JSON, flags, magic

using VisitPosition = absl::FunctionRef<absl::Status(int64_t position, int64_t snapshot)>;

absl::Status MalformedVector(std::string_view part) {
  return absl::FailedPreconditionError(StrCat("a deletion vector has a malformed ", part));
}

// Takes one 32-bit bitmap, with its key, from the front of `rest`.
absl::Status ReadBitmap(std::string_view* rest, int64_t snapshot, VisitPosition visit) {
  uint32_t high = 0;
  if (!GetLittleEndian(rest, &high) || high > INT32_MAX) return MalformedVector("bitmap");
  const size_t size = roaring_bitmap_portable_deserialize_size(rest->data(), rest->size());
  const std::unique_ptr<roaring_bitmap_t, decltype(&roaring_bitmap_free)> bitmap(
      size == 0 ? nullptr : roaring_bitmap_portable_deserialize_safe(rest->data(), size),
      roaring_bitmap_free);
  if (bitmap == nullptr) return MalformedVector("bitmap");
  rest->remove_prefix(size);
  absl::Status status;
  auto next = [&](uint32_t low) {
    status = visit(int64_t{high} << 32 | low, snapshot);
    return status.ok();
  };
  roaring_iterate(
      bitmap.get(), [](uint32_t low, void* to) { return (*static_cast<decltype(next)*>(to))(low); },
      &next);
  return status;
}

// length | magic | number of bitmaps | bitmaps | CRC-32 of all but the length
absl::Status ReadVector(std::string_view blob, int64_t snapshot, VisitPosition visit) {
  uint32_t length = 0;
  uint32_t checksum = 0;
  if (!GetBigEndian(&blob, &length) || blob.size() != size_t{length} + sizeof(checksum) ||
      !blob.starts_with(kVectorMagic) || length < kVectorMagic.size()) {
    return MalformedVector("header");
  }
  std::string_view body = blob.substr(0, length);
  blob.remove_prefix(length);
  GetBigEndian(&blob, &checksum);
  if (checksum != crc32_z(0, reinterpret_cast<const Bytef*>(body.data()), body.size())) {
    return MalformedVector("checksum");
  }
  body.remove_prefix(kVectorMagic.size());
  uint64_t bitmaps = 0;
  if (!GetLittleEndian(&body, &bitmaps)) return MalformedVector("header");
  for (; bitmaps > 0; --bitmaps) VARVE_RETURN_IF_ERROR(ReadBitmap(&body, snapshot, visit));
  return body.empty() ? absl::OkStatus() : MalformedVector("bitmap");
}

absl::StatusOr<nlohmann::json> ReadBlobList(std::string_view file) {
  if (file.size() < kPuffinTail || !file.ends_with(kPuffinMagic)) return MalformedVector("footer");
  std::string_view tail = file.substr(file.size() - kPuffinTail);
  file.remove_suffix(kPuffinTail);
  uint32_t size = 0;
  uint32_t flags = 0;
  GetLittleEndian(&tail, &size);
  GetLittleEndian(&tail, &flags);
  if (flags != 0 || size > file.size()) return MalformedVector("footer");
  nlohmann::json footer =
      nlohmann::json::parse(file.substr(file.size() - size), nullptr, /*allow_exceptions=*/false);
  if (!footer.is_object() || !footer["blobs"].is_array() || footer["blobs"].empty()) {
    return MalformedVector("footer");
  }
  return std::move(footer["blobs"]);
}

std::optional<int64_t> SnapshotOfBlob(const nlohmann::json& blob) {
  const nlohmann::json::json_pointer property("/properties/ducklake-snapshot-id");
  if (!blob.contains(property)) return 0;
  return blob[property].is_string() ? ParseNumber<int64_t>(blob[property].get<std::string>())
                                    : std::nullopt;
}

}  // namespace

bool HoldsDeletionVectors(std::string_view start) {
  return start.starts_with(kPuffinMagic) ||
         (start.size() > sizeof(uint32_t) &&
          start.substr(sizeof(uint32_t)).starts_with(kVectorMagic));
}

absl::Status ForEachDeletedPosition(std::string_view file, VisitPosition visit) {
  assert(HoldsDeletionVectors(file));
  if (!file.starts_with(kPuffinMagic)) return ReadVector(file, 0, visit);
  VARVE_ASSIGN_OR_RETURN(nlohmann::json blobs, ReadBlobList(file));
  for (nlohmann::json& blob : blobs) {
    const std::optional<int64_t> snapshot = SnapshotOfBlob(blob);
    if (!blob.is_object() || blob["type"] != "deletion-vector-v1" || !snapshot.has_value() ||
        !blob["offset"].is_number_unsigned() || !blob["length"].is_number_unsigned() ||
        blob["offset"].get<size_t>() > file.size()) {
      return MalformedVector("footer");
    }
    VARVE_RETURN_IF_ERROR(ReadVector(
        file.substr(blob["offset"].get<size_t>(), blob["length"].get<size_t>()), *snapshot, visit));
  }
  return absl::OkStatus();
}

}  // namespace varve
