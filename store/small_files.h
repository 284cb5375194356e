// Merges the small table files of a row store. RocksDB moves a flushed file down as it is if no
// other has keys in its range, so ascending keys leave one file, and one descriptor, for each
// flush.
//
// Thread-safety: a free function.
#pragma once

#include "absl/status/status.h"
#include "store/row_store.h"

namespace varve {

// Rewrites at most a few megabytes of each family. Requires: the store is open for writing.
absl::Status MergeSmallFiles(RowStore* store);

}  // namespace varve
