// The columns that an inlined table was made for, compared with those that its table has now.
//
// Clients insert by position into a table's newest inlined table, without looking at its columns,
// and read the rows with the columns that the table had when that inlined table began.
//
// Thread-safety: free functions and value types.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"

namespace varve {

struct ShapeColumn {
  int64_t id = 0;
  int64_t parent = -1;  // -1: it is no field
  int64_t order = 0;
  std::string name;
  std::string type;

  // Returns whether DuckDB 1.5 inlines no rows of a table that has this column or field.
  bool prevents_inlining() const;

  friend bool operator==(const ShapeColumn&, const ShapeColumn&) = default;
};

// Both in order: first the columns, then the fields by parent.
struct InlinedShape {
  SnapshotId made_at = 0;
  std::vector<ShapeColumn> made_for;  // empty: the catalog does not say
  std::vector<ShapeColumn> current;   // empty: the table is dropped

  // Whether a row that is inserted now is read back with the same values.
  bool TakesInserts() const;
};

// Of ducklake_inlined_data_<table>_<schema_version>, after the commit.
absl::StatusOr<InlinedShape> FindInlinedShape(const CommitView& commit, int64_t table,
                                              int64_t schema_version);

}  // namespace varve
