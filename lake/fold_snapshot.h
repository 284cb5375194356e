// How the snapshot of a fold (docs/maintenance.md) describes itself.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/strings.h"

namespace varve {

inline constexpr std::string_view kFoldAuthor = "varve";

// With these two words, DuckDB refuses every delete that has read the inputs, and no insert. The
// law row-count holds a commit that has only them to changing no row.
inline std::string ChangesOfFold(int64_t table) {
  return StrCat("merge_adjacent:", table, ",inline_flush:", table);
}

}  // namespace varve
