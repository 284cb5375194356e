// Which files of a table can be folded together although its columns have changed in between.
//
// DuckDB compacts a file with the columns of its begin_snapshot, and loses any later one. So a file
// must not begin before a column that it holds. It can begin later than its rows only where no
// snapshot up to then is retained.
//
// Thread-safety: a value type. Ownership: borrows the columns and the snapshots.
#pragma once

#include <cstdint>
#include <set>

#include "lake/statistics/column_history.h"
#include "maintenance/fold.pb.h"
#include "mvcc/retention.h"

namespace varve {

class ColumnChanges {
 public:
  ColumnChanges(const ColumnHistories* columns, const RetainedSnapshots* retained);

  // The same for files that can be folded together.
  SnapshotId GroupOf(SnapshotId begin) const;

  // Whether a retained snapshot shows the column with rows of this interval.
  bool IsShown(const ColumnHistory& column, SnapshotInterval rows) const;

  // Tells the worker which columns no retained snapshot shows, and which it may add to an input.
  // `rows` spans the inputs, and `newest` is their latest begin. Requires: they are of one group.
  void Describe(SnapshotInterval rows, SnapshotId newest, proto::FoldJob* job) const;

 private:
  bool IsFillable(const ColumnHistory& column) const;

  const ColumnHistories& columns_;
  const RetainedSnapshots& retained_;
  const SnapshotId oldest_;
  std::set<SnapshotId> changes_ = {0};
  std::set<SnapshotId> separating_ = {0};  // those that are retained, or change a type
};

}  // namespace varve
