// DuckLake's statistics of data files as Iceberg's column metrics. Engines skip files by them, so
// whatever is in doubt is left out.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "iceberg/table_load.h"
#include "iceberg/table_schema.h"

namespace varve::iceberg {

// By field id.
struct FileMetrics {
  std::map<int64_t, int64_t> value_counts;
  std::map<int64_t, int64_t> null_counts;
  std::map<int64_t, int64_t> nan_counts;
  std::map<int64_t, std::string> lower_bounds;
  std::map<int64_t, std::string> upper_bounds;
};

// One for each entry. Refuses a file with a value that Iceberg lacks.
absl::StatusOr<std::vector<FileMetrics>> ReadMetrics(const TableLoad& load,
                                                     const TableSchema& schema,
                                                     std::span<const EntryRef> entries);

}  // namespace varve::iceberg
