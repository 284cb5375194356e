// Keeps what retained snapshots show when a commit replaces the delete file of a data file.
//
// A client erases the row of the old delete file and relies on snapshot numbers inside the new one.
// These new files do not carry the past, so the commit is corrected:
//
//   the new file                                  correction
//   a DuckLake 1.0 deletion vector, which has no  the old row ends where the new one begins, and
//   snapshot numbers                              its file is not scheduled for deletion
//   one with the number of a snapshot that        the same, and the new row begins with the
//   another commit has taken meanwhile            commit
//   one that begins before the file it replaces,  it begins where the old one did
//   whose numbers it has inherited
//   a flush of inlined deletes that are older     the flush of this data file is undone, until the
//   than the end of an earlier delete file        earlier delete file has expired
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Reads nothing unless the transaction adds a delete file.
absl::Status KeepDeleteHistory(RowTransaction* rows);

}  // namespace varve
