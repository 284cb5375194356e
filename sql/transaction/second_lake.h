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

// Errors: 55000 if the transaction creates a lake in `schema` with the data path of another one of
// the database that was imported, cloned or restored, or with that of a clone's original.
absl::Status CheckIsNoSecondLake(const Database& database, const Lake& schema,
                                 const RowTransaction& rows);

// Errors: 55000 if another lake of the database has its data path in, above or below that of
// `lake`.
absl::Status CheckSharesNoDataPath(const Database& database, const Lake& lake);

}  // namespace varve::sql
