// What is known of the values of a column by its inlined rows. Private to lake/.
//
// Thread-safety: free functions.
#pragma once

#include <span>
#include <string_view>

#include "base/datum.h"
#include "base/type.h"
#include "lake/table_statistics.h"

namespace varve {

// Of values as an inlined table keeps them, in a column of type `stored`. Requires: there are some.
ColumnBounds BoundsOfInlined(std::span<const Datum> values, const Type& stored,
                             std::string_view column_type);

}  // namespace varve
