// The columns with which clients inline no rows of a table in a PostgreSQL catalog.
//
// Thread-safety: free function.
#pragma once

#include "base/identifier.h"
#include "lake/inlined_shape.h"

namespace varve {

inline bool PreventsInlining(const ShapeColumn& column) {
  return column.type == "variant" || column.type == "geometry" || column.type == "time_ns" ||
         (column.parent < 0 && column.name.size() > kMaxIdentifierBytes);
}

}  // namespace varve
