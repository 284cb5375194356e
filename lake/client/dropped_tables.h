// Completes a drop whose transaction has also deleted from the table, flushed or compacted it.
//
// DuckDB ends the table's files first, and then inserts the new ones without an end.
//
// Thread-safety: as the transaction.
#pragma once

#include <cstdint>
#include <set>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"
#include "catalog/row_transaction.h"

namespace varve {

// The ids of the tables or views that the commit drops at this snapshot.
absl::StatusOr<std::set<int64_t>> ObjectsDroppedAt(const CommitView& commit, RelationId relation,
                                                   SnapshotId snapshot);

// Ends those that hold or delete earlier rows.
absl::Status EndLateFilesOfDrops(RowTransaction* rows);

}  // namespace varve
