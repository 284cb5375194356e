// How much of a table a load must read again, by the change feed.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"

namespace varve::iceberg {

enum class TableChanges : uint8_t {
  kNone,
  kNewFiles,  // also inlined rows, columns and settings
  kAny,
};

// `first_new_file`: the data files with lower ids were there at `since`.
absl::StatusOr<TableChanges> FindTableChanges(const ReadView& view, int64_t table, Csn since,
                                              int64_t first_new_file);

// Whether statistics of those older files may have been corrected, as by `varve heal`.
absl::StatusOr<bool> HasCorrectedStatistics(const ReadView& view, int64_t table, Csn since,
                                            int64_t first_new_file);

}  // namespace varve::iceberg
