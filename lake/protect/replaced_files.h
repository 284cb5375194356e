// Records what a commit replaces (catalog/replacements.h).
//
// For each table there may be two replacements: one of data files and inlined rows, by a merge or a
// flush, and one of the delete files and inlined deletes of data files that stay.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Makes the transaction's commit write them. Reads nothing unless it erases files or inlined rows,
// and adds a file that begins in the past. Requires: no later step changes those rows.
// `commit`: null unless the origin holds the commit lock.
absl::Status KeepReplacedFiles(RowTransaction* rows, Commit* commit);

}  // namespace varve
