// The partitions into which the inlined rows of a job fall.
//
// Thread-safety: as the connection.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"

namespace varve {

struct RowPartition {
  std::string condition = "true";  // on the columns of the input
  proto::FoldOutput model;         // with the partition's values and folder
};

// One for all rows if the job has no partition keys. Requires: its inlined rows are staged.
absl::StatusOr<std::vector<RowPartition>> FindPartitions(DuckDbConnection* duckdb,
                                                         const proto::FoldJob& job);

}  // namespace varve
