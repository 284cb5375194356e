// The size from which drops, expiries and excisions work on sets of rows.
#pragma once

#include <cstddef>
#include <cstdlib>

#include "base/strings.h"

namespace varve {

// In data files or delete files. Tests set it to compare the two paths.
inline size_t FilesOfLargeChange() {
  constexpr size_t kDefault = 1'000;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the program never changes its environment
  static const char* const given = std::getenv("VARVE_TEST_LARGE_CHANGE");
  return ParseNumber<size_t>(given == nullptr ? "" : given).value_or(kDefault);
}

}  // namespace varve
