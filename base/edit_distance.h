// For hints that name what a misspelled word may have meant.
#pragma once

#include <cstddef>
#include <string_view>

namespace varve {

// Bytes to change, add, remove or swap with their neighbour until one text is the other.
size_t EditDistance(std::string_view a, std::string_view b);

}  // namespace varve
