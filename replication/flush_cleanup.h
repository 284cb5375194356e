// Delays a planned failover while a client of the writer is finishing a flush of inlined rows.
//
// After the flush's commit, DuckDB unregisters and drops each superseded inlined table that is now
// empty. If the server refuses these writes, it deletes the committed data files. The follower sees
// in the log whether such writes are due, so the writer need not be asked.
//
// Thread-safety: none. Private to replication/.
#pragma once

#include <functional>
#include <optional>

#include "absl/status/status.h"
#include "catalog/catalog.h"

namespace varve {

class FlushCleanupWait {
 public:
  // Returns when no cleanup is due in the catalog, or after five seconds without progress: the
  // client may be gone. Never waits twice in vain for the same flush. `catch_up` applies the new
  // entries of the log to the catalog.
  absl::Status Run(const Catalog& catalog, const std::function<absl::Status()>& catch_up);

 private:
  std::optional<SnapshotId> abandoned_;
};

}  // namespace varve
