// The columns with which clients inline no rows of a table in a PostgreSQL catalog.
//
// Thread-safety: free function.
#pragma once

#include <cstddef>

#include "lake/inlined_shape.h"

namespace varve {

inline bool PreventsInlining(const ShapeColumn& column) {
  constexpr size_t kLongestName = 63;  // PostgreSQL's limit
  return column.type == "variant" || column.type == "geometry" || column.type == "time_ns" ||
         (column.parent < 0 && column.name.size() > kLongestName);
}

}  // namespace varve
