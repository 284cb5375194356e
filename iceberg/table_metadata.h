// A table and its last changes as Iceberg's table metadata, format version 2.
//
// Snapshots have DuckLake's ids, also as their sequence numbers. They have no parents, so that an
// incremental reader fails instead of missing changes. The history has no gaps: it ends before a
// snapshot that has expired or would be refused.
//
// Thread-safety: a free function.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "iceberg/table_load.h"

namespace varve::iceberg {

struct TableMetadata {
  std::string path;
  std::string json;
  std::vector<SnapshotId> snapshots;
};

// Also writes all that it names. Refuses the table if its latest snapshot would be misread.
absl::StatusOr<TableMetadata> WriteTableMetadata(TableLoad* load, size_t most_snapshots);

}  // namespace varve::iceberg
