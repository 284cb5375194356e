// The columns of a table as Iceberg schemas. Column ids are field ids.
//
// Thread-safety: value types.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "iceberg/types.h"
#include "maintenance/fold.pb.h"

namespace varve::iceberg {

inline constexpr int64_t kNoParent = -1;

using ColumnTree = google::protobuf::RepeatedPtrField<proto::FoldColumn>;

struct Field {
  int64_t id = 0;
  int64_t parent = kNoParent;
  int64_t order = 0;
  std::string name;
  std::string ducklake_type;
  std::optional<Type> type;  // Iceberg's; nullopt: a struct, list or map
  std::optional<std::string> initial_default;
  bool was_retyped = false;  // so older files have another type
  // These hold for all the types that it has had or will have: the texts of its bounds mean the
  // same values, and DuckLake computes its buckets as Iceberg does.
  bool has_stable_bounds = true;
  bool has_iceberg_buckets = true;
};

struct TableSchema {
  SnapshotId since = 0;  // the last change of a column
  std::map<int64_t, Field> fields;
  // Files that are right for one schema are right for a later one of the same form.
  uint64_t form = 0;
  bool has_converted_type = false;  // no file stores it as it is served
  bool was_retyped = false;
  bool has_reused_name = false;       // older files have another field under it
  std::vector<int64_t> with_default;  // the ids of these fields
  Json json;                          // the list of fields
  ColumnTree columns;                 // as the worker takes them

  // "r.a"
  std::string PathOf(const Field& field) const;
};

class TableSchemas {
 public:
  static absl::StatusOr<TableSchemas> Read(const ReadView& view, int64_t table);

  // The snapshots at which a column has changed.
  std::set<SnapshotId> changes() const;
  // Refuses a column that Iceberg cannot describe, and a snapshot without the table.
  absl::StatusOr<TableSchema> At(SnapshotId at) const;

 private:
  struct Version {
    SnapshotInterval interval;
    Field field;
  };

  std::vector<Version> versions_;  // by id and begin
};

}  // namespace varve::iceberg
