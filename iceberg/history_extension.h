// Appends to a table's history what the lake has changed since its last snapshot.
//
// A step is an append or a replace only if the catalog shows that no row has ended, and the served
// files then have as many rows as the catalog's. Changes that cannot be shown alone any more,
// because files were merged or snapshots have expired, share one step.
//
// Thread-safety: a free function.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "iceberg/table_history.h"

namespace varve::iceberg {

struct ExtensionLimits {
  size_t most_first_snapshots = 10;
  int64_t copy_budget = 0;
  // Since the history's last load, no delete and no file that it knows has changed.
  bool has_only_new_files = false;
  bool has_corrected_statistics = false;
};

// Refuses the table if its latest snapshot would be misread. The history is of no use after an
// error.
absl::Status ExtendHistory(const TableLoad& load, const ExtensionLimits& limits,
                           TableHistory* history);

}  // namespace varve::iceberg
