// A table's inlined rows as Parquet files. Those of a step get files of their own, and the served
// ones stay as long as they have exactly the earlier rows.
//
// Thread-safety: free functions.
#pragma once

#include "absl/status/status.h"
#include "iceberg/table_step.h"

namespace varve::iceberg {

absl::Status AddInlinedEvents(const ReadView& view, const InlinedRows& inlined,
                              EventsBySnapshot* events);

absl::Status AddInlinedRows(const TableLoad& load, const InlinedRows& inlined, TableStep* step);

}  // namespace varve::iceberg
