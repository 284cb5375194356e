// If a table is partitioned by several parts of one column, such as its year, month and day, DuckDB
// 1.5 stores all values of an added file under the last of those keys. Files of different months
// then seem to lie in one partition.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// Gives each of a key's repeated values to the key that the file's path names for it, as in
// month=2. Refuses the commit if the path does not name them all.
absl::Status AssignRepeatedPartitionValues(RowTransaction* rows);

}  // namespace varve
