// Records on the target the types that a branch's files may have, where a squash or a stack leaves
// them out of its history. Lookups of buckets, folds and Iceberg go by a column's earlier versions.
// So does the commit guard, to tell a restored column from a reused id; that needs its new name.
//
// Thread-safety: as the transaction.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "catalog/row_transaction.h"
#include "lake/stored_rows.h"

namespace varve {

// Adds versions of columns that no snapshot shows. Requires: the branch's changes are staged.
absl::Status StageFormerTypes(const TableState& of_branch, int64_t table, RowTransaction* target);

}  // namespace varve
