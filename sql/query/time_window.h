// ORDER BY a time, with a bound on it and a LIMIT, as in "the last snapshot before noon". Only the
// rows next to the bound matter, so a second bound lets the scan skip the packs of all others.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "sql/query/row_streams.h"
#include "sql/tables/table.h"

namespace varve::sql {

// If `rows` rows lie within that second bound, adds it and returns the scan's rows; otherwise null.
// The times need not ascend with the key. `first`: the first sort key, with a column of the table.
// Requires: the table's scans are repeatable.
absl::StatusOr<std::unique_ptr<BatchReader>> ScanTimeWindow(const Table& table,
                                                            const SortKey& first, uint64_t rows,
                                                            TableScan* scan);

}  // namespace varve::sql
