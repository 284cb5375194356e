// Keeps a flush of inlined deletes by DuckDB 1.5 whole.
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
#include "lake/client/client_kind.h"

namespace varve {

// Erases the inlined deletes that the transaction's new delete files are known to contain.
absl::Status CompleteFlush(RowTransaction* transaction);

// Rule whole-flush: no inlined delete remains that a new delete file may contain.
absl::Status CheckFlushIsWhole(const CommitView& commit);

// Returns whether the transaction is a flush of inlined deletes, of which this client would send
// only a part again if it lost the race for its snapshot.
bool WouldRetryPartOfFlush(ClientKind client, const RowTransaction& transaction);
// For such a transaction's failed COMMIT: a lost race becomes an error on which DuckDB does not
// retry. It may do so on a new connection, where nothing shows that the flush is a retry.
absl::Status ForbidRetryOfFlush(const absl::Status& failure);

}  // namespace varve
