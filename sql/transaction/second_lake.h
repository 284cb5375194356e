// Lakes of one database among the same files.
//
// An import or a recovery can move a lake from its metadata schema to public. A client that still
// names that schema would create an empty lake among the same files, and go on there.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"
#include "sql/transaction/database.h"

namespace varve::sql {

// The data path of the lake that the transaction creates; empty if it creates none.
absl::StatusOr<std::string> DataPathOfNewLake(const RowTransaction& rows);

// For a new lake in `schema`. Errors: 55000 if its data path is that of another lake of the
// database that was imported, cloned or restored, or that of a clone's original.
absl::Status CheckIsNoSecondLake(const Database& database, const Lake& schema,
                                 std::string_view data_path);

// Errors: 55000 if another lake of the database has its data path in, above or below that of
// `lake`.
absl::Status CheckSharesNoDataPath(const Database& database, const Lake& lake);

}  // namespace varve::sql
