#include "maintenance/hive_path.h"

#include "base/percent_encoding.h"
#include "base/strings.h"

namespace varve {

absl::StatusOr<std::optional<std::string>> HiveValueOf(std::string_view path, std::string_view key,
                                                       const Type& type) {
  const std::string_view folders = path.substr(0, path.rfind('/'));
  const std::string start = StrCat("/", key, "=");
  const size_t found = folders.find(start);
  if (found == std::string_view::npos || folders.rfind(start) != found) {
    return absl::FailedPreconditionError(
        StrCat("the path ", path, " does not name the partition ", key, " once"));
  }
  const auto refuse = [&](std::string_view cause) {
    return absl::FailedPreconditionError(StrCat("the partition ", key, " of ", path, cause));
  };
  std::string_view value = folders.substr(found + start.size());
  value = value.substr(0, value.find('/'));
  if (value.find_first_of("=?\\\n") != std::string_view::npos)
    return refuse(" has a character that must be percent-encoded");
  const bool is_text = type == Type(TypeKind::kVarchar);
  if (EqualsIgnoreCase(value, "NULL") && is_text)
    return refuse(" is NULL in DuckDB 1.5, and a text in 2.0");
  if (value == "__HIVE_DEFAULT_PARTITION__" || EqualsIgnoreCase(value, "NULL") ||
      (value.empty() && !is_text)) {
    return std::nullopt;
  }
  std::string text = PercentDecode(value);
  const bool has_offset = text.find_first_of("+-Z", text.find(':')) != std::string::npos;
  if (type == Type(TypeKind::kTimestampTz) && !has_offset)
    return refuse(" depends on the reader's time zone");
  return text;
}

}  // namespace varve
