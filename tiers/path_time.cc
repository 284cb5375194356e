#include "tiers/path_time.h"

#include <charconv>

namespace varve {
namespace {

std::optional<uint32_t> ParseHexDigits(std::string_view digits) {
  uint32_t value = 0;
  const char* const end = digits.data() + digits.size();
  if (std::from_chars(digits.data(), end, value, 16).ptr != end) return std::nullopt;
  return value;
}

}  // namespace

std::optional<int64_t> TimeOfPath(std::string_view path) {
  constexpr std::string_view kPrefix = "ducklake-";
  const std::string_view name = path.substr(path.find_last_of("/\\") + 1);
  if (!name.starts_with(kPrefix)) return std::nullopt;
  const std::string_view uuid = name.substr(kPrefix.size());  // hhhhhhhh-llll-7…
  if (uuid.size() < 15 || uuid[8] != '-' || uuid.substr(13, 2) != "-7") return std::nullopt;
  const std::optional<uint32_t> high = ParseHexDigits(uuid.substr(0, 8));
  const std::optional<uint32_t> low = ParseHexDigits(uuid.substr(9, 4));
  if (!high.has_value() || !low.has_value()) return std::nullopt;
  return int64_t{*high} << 16 | *low;
}

}  // namespace varve
