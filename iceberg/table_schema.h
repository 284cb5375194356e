// The columns of a table at one snapshot, as an Iceberg schema. Column ids are field ids.
//
// Thread-safety: a value type.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "iceberg/types.h"

namespace varve::iceberg {

inline constexpr int64_t kNoParent = -1;
// Field ids from here on are not those of columns.
inline constexpr int64_t kFirstSpareFieldId = int64_t{1} << 30;

struct Field {
  int64_t id = 0;
  int64_t parent = kNoParent;
  int64_t order = 0;
  std::string name;
  std::string ducklake_type;
  std::optional<Type> type;  // nullopt: a struct, list or map
  std::optional<std::string> initial_default;
  // Iceberg's `initial-default`. PyIceberg reads it in place of a partition value of zero, so it is
  // zero if an added file has that.
  std::optional<std::string> served_default;
  bool has_unpromotable_past = false;  // so older files may be unreadable
  // false: a change of type, earlier or later, makes the texts of its bounds mean other values.
  bool has_stable_bounds = true;
};

struct TableSchema {
  SnapshotId since = 0;  // the last change of a column; also the schema's id
  int64_t last_column_id = 0;
  std::map<int64_t, Field> fields;  // empty: the table is not there
  Json json;

  // "r.a"
  std::string PathOf(const Field& field) const;
};

// The values of Hive partitions in the paths of added files, by field id.
using HiveValues = std::map<int64_t, std::set<std::string>>;

// Refuses a column that Iceberg cannot describe.
absl::StatusOr<TableSchema> ReadTableSchema(const ReadView& view, int64_t table, SnapshotId at,
                                            const HiveValues& in_paths);

}  // namespace varve::iceberg
