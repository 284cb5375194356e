// Keeps the ids of rows through a later merge of their files.
//
// DuckDB takes a file's rows to have the ids from row_id_start on. If the files of a merge then
// form one range, it writes no ids into the merged file. But the files of an UPDATE and of a flush
// hold ids of their own. Their rows would get other ids, even those of other rows, at every
// snapshot. So would the rows of a sorted table, which a merge puts into another order. So such a
// file must not seem to continue its neighbors.
//
// Thread-safety: as the transaction.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "catalog/commit_view.h"
#include "catalog/row_transaction.h"

namespace varve {

// Leaves an unused id before and after each new file of a table from which the commit also deletes:
// nothing tells the file of an UPDATE from that of an INSERT, which needs its row_id_start. It does
// the same for each new file of a sorted table.
// Clears the row_id_start of a flushed file, unless its rows have exactly the ids from there on.
absl::Status SeparateRowIdRanges(RowTransaction* rows);

// Returns a violation if the commit merges adjacent files of a sorted table. They are from before
// the table got its order, or from before its import.
inline constexpr std::string_view kSortedMergeRule = "sorted-merge-row-ids";
absl::Status CheckSortedMergeKeepsRowIds(const CommitView& commit);

}  // namespace varve
