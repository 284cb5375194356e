// Gives the deletes of a client's commit their snapshot number, where table_changes would take
// another one (docs/maintenance.md, "The change feed").
//
// A worker writes the delete file again inside the commit, so no reader ever sees the client's.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"
#include "lake/client/file_checks.h"
#include "maintenance/client/commit_worker.h"

namespace varve {

// Reads nothing unless the transaction adds a delete file. A failure of storage or of the worker is
// logged, and leaves the files to the next round of maintenance.
absl::Status ReplaceMisdatedDeletes(Misdating misdating, CommitWorker* worker,
                                    RowTransaction* rows);

}  // namespace varve
