// A table's inlined rows as Parquet files, with the columns that they were inserted with.
//
// Thread-safety: a free function.
#pragma once

#include "absl/status/statusor.h"
#include "iceberg/table_load.h"
#include "iceberg/table_schema.h"

namespace varve::iceberg {

absl::Status AddInlinedRows(const InlinedRows& inlined, const TableSchema& schema, TableLoad* load,
                            TableContents* contents);

}  // namespace varve::iceberg
