// PostgreSQL's limit on the length of an identifier.
//
// Thread-safety: free functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace varve {

inline constexpr size_t kMaxIdentifierBytes = 63;

// The longest prefix of whole UTF-8 characters that fits into `max_bytes`.
std::string_view TruncateIdentifier(std::string_view name, size_t max_bytes = kMaxIdentifierBytes);

// The default name of an index or a sequence: "table_columns_label", or "table_label" without
// columns. The longer of the first two parts is truncated until the name fits.
std::string DerivedIdentifier(std::string_view table, std::string_view columns,
                              std::string_view label);

}  // namespace varve
