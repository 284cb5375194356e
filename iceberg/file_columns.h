// Whether engines read a file's columns as DuckDB does, and what stands for those that it lacks.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "iceberg/table_load.h"
#include "iceberg/table_schema.h"

namespace varve::iceberg {

struct FileColumns {
  // By field id. nullopt: a nested type, or one that Iceberg lacks.
  std::map<int64_t, std::optional<Type>> stored;
  // From the Hive partitions in the path of an added file. nullopt: NULL.
  std::map<int64_t, std::optional<std::string>> in_path;
};

// Refuses what would be misread. `file`: for messages.
absl::StatusOr<Constants> FindConstants(const TableSchema& schema, const FileColumns& columns,
                                        std::string_view file);

// Refuses a value of a column, or a bound, that Iceberg lacks.
absl::Status CheckInRange(const TableSchema& schema, const Field& field, std::string_view text,
                          std::string_view file);

}  // namespace varve::iceberg
