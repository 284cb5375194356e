// Keeps a new lake off the ids of a dropped or lost one of the same name. A DuckDB that has stayed
// attached connects again, and would take the new tables for those that it has cached.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"
#include "catalog/snapshot_counters.h"

namespace varve {

// Changes only a commit that makes snapshot 0, and no other. `retired` may be null.
absl::Status ChooseFirstIds(const Catalog& catalog, const SnapshotCounters* retired,
                            RowTransaction* rows);

}  // namespace varve
