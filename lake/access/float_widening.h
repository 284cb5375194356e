// Recognizes the one change to the statistics of existing files that belongs to an ALTER.
//
// Bounds are texts, and the text of a float is not that of the double it becomes. So a client that
// changes a column from FLOAT to DOUBLE rewrites the bounds of the column's files in place.
// DuckDB 2.0 erases them instead if they may not convert exactly, and also erases those of added
// files when a timestamp becomes finer.
//
// Thread-safety: one thread. Ownership: borrows the view.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"

namespace varve {

class FloatWidening {
 public:
  explicit FloatWidening(const CommitView* commit) : commit_(*commit) {}

  // Whether the update changes only the bounds, such that they still hold for every value that they
  // held for, and the commit widens the row's column. To erase both bounds, any change of the type
  // suffices. Requires: ducklake_file_column_stats.
  absl::StatusOr<bool> Explains(const VisitedRow& before, const VisitedRow& after);

 private:
  enum class TypeChange : uint8_t { kNone, kFloatToDouble, kOther };

  absl::StatusOr<TypeChange> ChangeOf(int64_t table, int64_t column);

  const CommitView& commit_;
  std::map<std::pair<int64_t, int64_t>, TypeChange> changes_;  // by table and column
};

}  // namespace varve
