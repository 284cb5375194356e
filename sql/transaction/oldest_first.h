// Short answers in the order in which their rows came to be.
//
// SQL promises no order without ORDER BY, but who looks at a few rows of the catalog expects what
// other databases give: what was written first comes first. The catalog has rows by their keys.
// Where a scan ends with its first batch, sorting that costs next to nothing; longer ones stay as
// they are.
//
// Thread-safety, ownership: as of RowScan; owns the scan it sorts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "relations/scan.h"

namespace varve::sql {

struct AgeOrder {
  // A bigint that counts rows as they come. Without, begins tell their age. (Files that others were
  // merged into begin when those did.)
  std::optional<size_t> id_column;
  size_t num_columns = 0;  // to return; what the scan has behind them is taken away
  std::optional<uint64_t> limit;
};

// `rows`: with_intervals, without a limit.
std::unique_ptr<RowScan> OldestFirst(std::unique_ptr<RowScan> rows, AgeOrder order);

}  // namespace varve::sql
