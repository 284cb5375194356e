// ORDER BY a time, with a bound on it and a LIMIT, as in "the last snapshot before noon". Only the
// rows next to the bound matter, so a second bound lets the scan skip the packs of all others.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "sql/query/row_streams.h"
#include "sql/tables/table.h"

namespace varve::sql {

// Adds that second bound if `rows` rows lie within it. The times need not ascend with the key.
// `first`: the first sort key, with a column of the table. Requires: the table's scans are
// repeatable.
absl::Status NarrowToTimeWindow(const Table& table, const SortKey& first, uint64_t rows,
                                TableScan* scan);

}  // namespace varve::sql
