// PostgreSQL's limit on the length of an identifier.
//
// Thread-safety: free function.
#pragma once

#include <cstddef>
#include <string_view>

namespace varve {

inline constexpr size_t kMaxIdentifierBytes = 63;

// The longest prefix of whole UTF-8 characters that fits into `max_bytes`.
inline std::string_view TruncateIdentifier(std::string_view name,
                                           size_t max_bytes = kMaxIdentifierBytes) {
  if (name.size() <= max_bytes) return name;
  while (max_bytes > 0 && (name[max_bytes] & 0xC0) == 0x80) --max_bytes;
  return name.substr(0, max_bytes);
}

}  // namespace varve
