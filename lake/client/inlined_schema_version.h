// Completes a commit that creates a table of inlined rows without saying which columns they have.
//
// Clients read ducklake_inlined_data_T_V with the columns that table T had where
// ducklake_schema_versions says that its version V began. Without that row they take the table's
// first columns. DuckDB 1.5 writes none when a table gets its first inlined row after it was
// created, and reads the rows correctly only while V is the version that it has cached.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Adds the missing rows of ducklake_schema_versions.
absl::Status AddInlinedSchemaVersions(RowTransaction* rows);

}  // namespace varve
