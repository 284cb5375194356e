// The row store as a ref shows it (ref_format.h). Everything that reads a RowStore reads this one
// unchanged.
//
// A key has the value that the ref wrote; else main's, if that is not newer than the fork; else the
// one that main kept for the fork.
//
// Thread-safety: as RowStore. Ownership: the view keeps main's store open.
#pragma once

#include <memory>
#include <string_view>

#include "mvcc/visibility.h"
#include "store/row_store.h"

namespace varve {

struct RefViewOptions {
  std::string_view name;  // for messages
  Csn fork = 0;
  bool with_own_writes = true;  // false: main at the base
  Csn base = fork;
};

// The view at the moment of `main`. Later snapshots of its store are valid while the ref exists.
// It cannot be written to; ref_batches.h turns a ref's writes into main's.
StoreSnapshot ViewOfRef(const StoreSnapshot& main, const RefViewOptions& options);

}  // namespace varve
