// The columns of an input, be it a data file, an added file or inlined rows.
//
// Thread-safety: as the connection.
#pragma once

#include <cstdint>
#include <set>

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"
#include "maintenance/worker/parquet_files.h"

namespace varve {

// Decrypts the input's file. The fields of an added file get their ids from its mapping.
absl::StatusOr<ParquetLayout> ReadMappedLayout(DuckDbConnection* duckdb,
                                               const proto::FoldInput& input);

// Writes inlined rows to the input's file first, and leaves out columns without a mapping.
// FailedPrecondition says why the worker cannot read the rows. `inexact`: see StageInlinedRows.
absl::StatusOr<ParquetLayout> ReadInputLayout(DuckDbConnection* duckdb,
                                              const proto::FoldInput& input,
                                              std::set<int64_t>* inexact = nullptr);

}  // namespace varve
