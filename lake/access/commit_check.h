// Whether a user may commit a transaction. Its changed rows are judged as a whole, because a
// compaction and the destruction of history consist of the same statements.
//
// Errors are PermissionDenied. They avoid the words on which DuckDB retries a commit: conflict,
// concurrent, unique, primary key.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/row_transaction.h"
#include "lake/access/permitted_rows.h"

namespace varve {

// Every object that it changes is one that the user may change in that way (privilege_check.cc).
absl::Status CheckPrivileges(const RowTransaction& rows, const PermittedRows& permitted);

// It leaves the lake and its history in place, unless the user may change them (history_check.cc).
absl::Status CheckHistoryIsKept(const Catalog& catalog, const RowTransaction& rows,
                                const LakeRights& rights);
// The server expires this lake's snapshots, so from now on `expire_older_than` changes history.
void NoteExpiryByServer(const Catalog& catalog);

}  // namespace varve
