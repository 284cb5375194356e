// Reads the rows of one inlined table into the values of the lake table's columns.
//
// Thread-safety: one thread. Ownership: borrows the values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"
#include "lake/codec/column_tree.h"
#include "lake/statistics/column_history.h"
#include "lake/statistics/column_values.h"

namespace varve {

// Whether the relation has the name and the columns of a table of inlined rows, or deletes.
bool IsInlinedRowsRelation(const RelationSchema& relation);
bool IsInlinedDeletesRelation(const RelationSchema& relation);

struct StoredTree {
  size_t position = 0;  // in the relation
  ColumnTree tree;
};

// The lake table's columns in a relation, after the commit. Requires: IsInlinedRowsRelation.
absl::StatusOr<std::vector<StoredTree>> StoredColumnsOf(const CommitView& lake,
                                                        const RelationSchema& relation);

class InlinedValues {
 public:
  // Only the columns in `values` are read. Requires: IsInlinedRowsRelation; there are columns.
  static absl::StatusOr<InlinedValues> Open(const CommitView& lake, CommitView::Side side,
                                            const RelationSchema& relation,
                                            const ColumnHistories& columns, ValuesByColumn* values);

  void Add(const VisitedRow& row);

 private:
  struct StoredColumn : StoredTree {
    std::vector<ColumnValues*> leaves;  // the wanted ones
  };

  InlinedValues(SnapshotId schema, ValuesByColumn* values) : schema_(schema), values_(*values) {}

  SnapshotId schema_;
  ValuesByColumn& values_;
  std::vector<StoredColumn> stored_;
  std::vector<ColumnValues*> absent_;  // added to the lake table later
};

}  // namespace varve
