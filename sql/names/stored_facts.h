// What pg_catalog and sequences show of the contents of lakes.
//
// Thread-safety: as the session. Ownership: the facts share the transactions.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "sql/tables/system/stored_rows.h"
#include "sql/transaction/database.h"
#include "sql/transaction/lake_table.h"
#include "sql/transaction/session_transaction.h"

namespace varve::sql {

// Of the lakes that the user reads as a whole.
absl::StatusOr<StoredFacts> ReadStoredFacts(const Database& database,
                                            SessionTransaction* transaction);

// A sequence as a table of one row. After a restart, its last_value counts the numbers
// that were reserved. nullptr: the lake has no such sequence.
absl::StatusOr<TableRef> FindSequenceTable(const LakeTransactionRef& lake, std::string_view name);

}  // namespace varve::sql
