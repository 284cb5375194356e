// Puts the result of a RowMerger into a transaction on the target.
//
// Thread-safety: as the transaction.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "catalog/row_transaction.h"
#include "lake/row_merger.h"
#include "refs/merge/shifts.h"

namespace varve {

// `table` is the side's id. New files get their ids from `next_file_id`.
// Requires: the kept files are staged.
absl::Status StageMergedRows(int64_t table, const RowMergeResult& merged, const Shifts& shifts,
                             int64_t* next_file_id, RowTransaction* target);

}  // namespace varve
