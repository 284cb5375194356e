// DuckDB keeps a table's statistics for as long as the latest snapshot has the same next_file_id.
// So that counter must move whenever statistics do, also if no file is added.
//
// Thread-safety: as the transaction or the view.
#pragma once

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/commit_view.h"
#include "catalog/row_transaction.h"

namespace varve {

// Raises next_file_id of the transaction's last snapshot, if it changes statistics or a column's
// type, or brings back a column, and has not. A writer that goes on from the number it sent last is
// raised along.
absl::Status InvalidateStatisticsCaches(const Catalog& catalog, RowTransaction* rows);

// Aborted, with the words on which DuckDB retries, if the commit adds a snapshot whose counters
// follow from ones that have been raised since. Heal does that without a snapshot of its own.
absl::Status CheckCountersAreCurrent(const CommitView& commit);

}  // namespace varve
