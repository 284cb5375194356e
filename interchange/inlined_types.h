// The types of the columns in tables of inlined rows, as the lake knows them.
//
// A catalog in PostgreSQL keeps inlined varchar and json as bytea and structs as text, one in
// DuckDB keeps them as what they are; only ducklake_column tells.
//
// Thread-safety: immutable once built.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "mvcc/visibility.h"

namespace varve {

class InlinedTypes {
 public:
  // Reads all versions of all columns of tables.
  static absl::StatusOr<InlinedTypes> Load(const ReadView& view);
  // Reads those of one table, unless it has them.
  absl::Status AddTable(const ReadView& view, int64_t table_id);

  // The type of a table's column at the snapshot that began a schema version, as DuckDB spells it:
  // "VARCHAR", "STRUCT(\"a\" INTEGER)". When no version of the column is known from then, the
  // latest counts. Empty: the lake knows no such column.
  std::string TypeOf(int64_t table_id, int64_t schema_version, std::string_view column) const;

 private:
  struct Column {
    int64_t id = 0;
    int64_t parent = 0;  // kNoParent: a column of its own
    int64_t order = 0;
    std::string name;
    std::string type;  // as ducklake_column has it
    SnapshotId begin = 0;
    SnapshotId end = kNoEnd;
    SnapshotId begin_snapshot() const { return begin; }
    SnapshotId end_snapshot() const { return end; }
  };
  using Columns = std::vector<Column>;
  absl::Status ReadColumns(const ReadView& view, std::vector<Datum> key_prefix);
  absl::Status ReadVersions(const ReadView& view);
  static std::string Spell(const Columns& columns, const Column& column, SnapshotId snapshot);

  absl::flat_hash_map<int64_t, Columns> tables_;
  absl::flat_hash_map<int64_t, SnapshotId> version_begins_;
};

}  // namespace varve
