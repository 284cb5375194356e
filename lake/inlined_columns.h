// Which columns of its table a relation of inlined rows holds.
//
// The rows of ducklake_inlined_data_T_V are read with the columns that table T had when its schema
// version V began (ducklake_schema_versions); by name, for only there is it the same. Columns keep
// their ids, so this way they are found under their present names.
//
// Thread-safety: free functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "relations/relation.h"

namespace varve {

struct InlinedColumn {
  size_t position = 0;  // in the relation
  int64_t column_id = 0;
};

// Where each schema version began.
class SchemaVersionBegins {
 public:
  static absl::StatusOr<SchemaVersionBegins> Read(const ReadView& view);

  // nullopt: no row speaks of it, so the table began with it.
  std::optional<SnapshotId> Of(int64_t table_id, int64_t schema_version) const;
  // Whether the version of the table is younger than a snapshot whose own is `reached` (-1:
  // unknown). The numbers alone do not tell, because a retraction raises those of snapshots.
  bool IsAfter(int64_t table_id, int64_t schema_version, SnapshotId snapshot,
               int64_t reached) const;

 private:
  // By table and version. Catalogs from before 1.0 do not say whose a version is.
  std::map<std::pair<std::optional<int64_t>, int64_t>, SnapshotId> begins_;
};

// The columns of their own, not nested fields, of ducklake_inlined_data_<table>_<schema version>.
// One that the table had not got then is left out: clients read it as NULL.
absl::StatusOr<std::vector<InlinedColumn>> ColumnsOfInlinedRows(const ReadView& view,
                                                                int64_t table_id,
                                                                int64_t schema_version,
                                                                const RelationSchema& relation);

// The snapshot at which the columns of each table last changed, by the table's id. From there on
// ducklake_schema_versions has a row of the table: clients find by the last one where its inlined
// rows go.
absl::StatusOr<std::map<int64_t, SnapshotId>> LastColumnChanges(const ReadView& view);

}  // namespace varve
