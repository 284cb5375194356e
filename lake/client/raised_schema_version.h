// Completes a commit that changes a definition but keeps schema_version, as ducklake-dataframe does
// for a comment. Attached clients cache definitions by that number, and would not see the change.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Leaves a change of columns to the guard: the client's inlined tables are named by the version.
absl::Status RaiseSchemaVersion(RowTransaction* rows);

}  // namespace varve
