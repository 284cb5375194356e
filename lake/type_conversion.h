// What becomes of a column's values when it gets another type.
//
// Thread-safety: pure functions.
#pragma once

#include <cstdint>
#include <string_view>

namespace varve {

enum class Conversion : uint8_t {
  kExact,    // each value keeps its text
  kRounded,  // as its text is when it is read with the new type
  kInexact,  // each value has one in the new type, perhaps the same as another
  kNarrowing,
};

// Between two of DuckLake's type names.
Conversion ConversionBetween(std::string_view from_name, std::string_view to_name);

}  // namespace varve
