// A workload of RowTransactions, the interface behind every SQL commit.
//
// Thread-safety: a free function.
#pragma once

#include <cstddef>

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/change_set.h"

namespace varve {

// Commits `changes` as the inserts, updates and deletes that a SQL client would send. Steps 1, 2, …
// also create, alter, rename a column of, truncate and drop a user's table, in turn.
absl::Status CommitAsRowTransaction(Catalog* catalog, const ChangeSet& changes, size_t step);

}  // namespace varve
