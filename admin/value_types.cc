#include "admin/value_types.h"

#include "base/text.h"
#include "catalog/catalog.h"

namespace varve::admin {

std::optional<bool> ParseBoolean(std::string_view text) {
  const std::string word = AsciiStrToLower(text);
  if (word == "true" || word == "t" || word == "yes" || word == "y" || word == "1") {
    return true;
  }
  if (word == "false" || word == "f" || word == "no" || word == "n" || word == "0") {
    return false;
  }
  return std::nullopt;
}

std::optional<absl::Time> ParseTime(std::string_view text) {
  std::string scratch;
  Datum time;
  if (!ParseDatum(TypeKind::kTimestampTz, text, BlobText::kHex, &scratch, &time).ok()) {
    return std::nullopt;
  }
  return absl::FromUnixMicros(time.int64_value());
}

bool IsSnapshotId(std::string_view text) {
  const std::optional<SnapshotId> snapshot = ParseNumber<SnapshotId>(text);
  return snapshot.has_value() && *snapshot <= kMaxSnapshotId;
}

bool IsCount(std::string_view text) {
  return ParseNumber<uint64_t>(text).has_value();
}

std::string FormatTimestamp(absl::Time time) {
  return ToText(TypeKind::kTimestampTz, Datum::Int64(absl::ToUnixMicros(time)));
}

}  // namespace varve::admin
