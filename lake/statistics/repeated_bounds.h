// With each append, DuckDB 1.5 updates the statistics of all columns, mostly to the values that
// they have. Those updates are not stored.
//
// They would make the append conflict with a transaction that narrows the bounds. The table's row
// of ducklake_table_stats does that for them: both write it, unless both add a snapshot.
//
// Thread-safety: as the transaction.
#pragma once

#include <span>

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Whether an update that leaves this stored row as it is may be omitted.
bool IsRedundantUpdate(const RowTransaction& rows, const RelationSchema& relation,
                       std::span<const Datum> row);

// Writes that row of each table whose bounds the transaction changes without a snapshot.
absl::Status ConflictWithAppends(RowTransaction* rows);

}  // namespace varve
