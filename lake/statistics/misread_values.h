// Finds the inlined lists, structs and maps that DuckDB cannot read back as it wrote them.
//
// Thread-safety: as the view. Ownership: borrows the view.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"
#include "lake/statistics/inlined_values.h"

namespace varve {

struct MisreadValue {
  size_t position = 0;  // in the relation
  std::string_view cause;
  std::optional<std::string> respelled;  // nullopt: no other text helps
};

class MisreadValueFinder {
 public:
  explicit MisreadValueFinder(const CommitView* lake) : lake_(*lake) {}

  // `is_inserted`: as for RespellStruct (nested_spelling.h).
  // Requires: all rows are of one relation, for which IsInlinedRowsRelation holds.
  absl::StatusOr<std::vector<MisreadValue>> In(const VisitedRow& row, bool is_inserted = false);

 private:
  const CommitView& lake_;
  std::optional<std::vector<StoredTree>> columns_;  // read when a text looks nested
};

}  // namespace varve
