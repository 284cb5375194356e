// From how many rows a change takes the paths for large ones
// (docs/decisions/0033-large-commits.md).
//
// Thread-safety: any thread.
#pragma once

#include <cstddef>

namespace varve {

// For drops and expiries, these are data files or delete files.
size_t RowsOfLargeChange();

inline bool IsLargeChange(size_t rows) {
  return rows > 0 && rows >= RowsOfLargeChange();
}

// For tests that compare the paths.
void SetRowsOfLargeChange(size_t rows);

}  // namespace varve
