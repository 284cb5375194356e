// DuckDB counts no NULLs in the files of INTERVAL, TIMETZ and VARIANT columns, and then trusts
// these counts in SET NOT NULL. So a worker reads the files for a commit that sets it. To state a
// possible NULL instead would make DuckDB 1.5.2 refuse the statement for every such column.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"
#include "maintenance/client/commit_worker.h"

namespace varve {

// Returns the violation null-in-not-null-column (lake/guard/violation.h) if a stored file has such
// a NULL in a row that is live after the commit, or cannot be read and the client has not looked
// for NULLs itself.
absl::Status CheckUncountedNulls(const RowTransaction& rows, bool client_has_looked,
                                 CommitWorker* worker);

}  // namespace varve
