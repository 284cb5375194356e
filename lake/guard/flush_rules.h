// DuckDB's flush of inlined data.
//
// It copies inlined deletes into delete files and erases them with a DELETE. If it then loses the
// race for its snapshot, that DELETE is rolled back and not sent again. The positions would be
// listed twice, and DuckDB ignores all deletes after a repeated position.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"
#include "catalog/row_transaction.h"

namespace varve {

// Erases the inlined deletes that the transaction's new delete files are known to contain.
absl::Status CompleteFlush(RowTransaction* transaction);

// Rule whole-flush: no inlined delete remains that a new delete file may contain.
absl::Status CheckFlushIsWhole(const CommitView& commit);

// Whether the transaction adds a snapshot and erases inlined deletes.
bool FlushesInlinedDeletes(const RowTransaction& transaction);
// For such a transaction's failed COMMIT: a lost race becomes an error on which DuckDB does not
// retry. It may do so on a new connection, where nothing shows that the flush is a retry.
absl::Status ForbidRetryOfFlush(const absl::Status& failure);

// Whether the commit only unlists and drops empty, superseded tables of inlined rows. DuckDB does
// that after a flush has committed, and deletes the flush's data files if it fails.
absl::StatusOr<bool> IsFlushCleanUp(const CommitView& commit);

}  // namespace varve
