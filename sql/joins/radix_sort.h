// A stable sort by integers, in linear time.
#pragma once

#include <cstdint>
#include <span>

namespace varve::sql {

// Sorts row numbers of `keys`.
void SortByIntegers(std::span<const int64_t> keys, bool descending, std::span<uint32_t> rows);

}  // namespace varve::sql
