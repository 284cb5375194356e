// A test of a column's NULL marks or truth values.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

namespace varve {

inline bool AreAllSame(std::span<const uint8_t> marks) {
  return marks.empty() || std::equal(marks.begin() + 1, marks.end(), marks.begin());
}

}  // namespace varve
