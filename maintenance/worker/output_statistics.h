// The statistics of a written data file, from its values and not from its footer.
//
// Thread-safety: as the connection.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"
#include "maintenance/worker/parquet_files.h"
#include "maintenance/worker/row_digests.h"

namespace varve {

// Bounds are spelt as DuckLake spells them. Variants and geometries get no statistics, and the
// `unbounded` columns and their fields only counts.
// Requires: the columns have their exact types, and `census` is of the output's data file.
absl::Status AddOutputStatistics(DuckDbConnection* duckdb, const std::vector<ParquetField>& columns,
                                 const FileCensus& census, std::set<int64_t> unbounded,
                                 proto::FoldOutput* output);

}  // namespace varve
