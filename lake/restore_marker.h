// Marks a snapshot whose restore has brought back files that table_changes would list wrongly.
#pragma once

#include <string_view>

namespace varve {

// A word of commit_extra_info, so that it survives merges and dumps.
inline constexpr std::string_view kMetadataRestoreMarker = "varve:restored-by-metadata";

}  // namespace varve
