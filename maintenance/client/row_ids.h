// Reads the row ids inside the new files of a commit, which DuckDB gets wrong in two ways
// (docs/client-faults.md).
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"
#include "maintenance/client/commit_worker.h"

namespace varve {

// If a transaction updates rows that it has itself written to a file, their new versions keep the
// temporary ids that every transaction gives its rows. This replaces such a file by a copy in which
// each of those rows has the id that the file's row_id_start reserves for its position. A file
// whose footer cannot be read stays as it is. Requires: the worker uses storage.
absl::Status RenewTemporaryRowIds(CommitWorker* worker, RowTransaction* rows);

// A flush finds the positions of its deleted rows by a second query, which can sort or partition
// them in another way. This returns the violation flush-positions unless each row that the new
// delete files name had ended in the catalog, at the same snapshot. If the files cannot be read,
// it refuses a flush whose partitions depend on the time zone.
absl::Status CheckDeletesOfFlush(const RowTransaction& rows, CommitWorker* worker);

}  // namespace varve
