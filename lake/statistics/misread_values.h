// Finds the inlined values that DuckDB cannot read as their writer meant them.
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
  bool is_nested = true;
  bool means_null = false;

  // What to store instead; it borrows from this.
  std::optional<Datum> correction() const {
    if (means_null) return Datum();
    return respelled.has_value() ? std::optional(Datum::Bytes(*respelled)) : std::nullopt;
  }
};

class MisreadValueFinder {
 public:
  struct Options {
    // This also finds the values that are right, but that the cast of DuckDB 1.5 misreads.
    bool is_read_by_duckdb_1 = false;
  };

  explicit MisreadValueFinder(const CommitView* lake) : lake_(*lake) {}
  MisreadValueFinder(const CommitView* lake, Options options) : lake_(*lake), options_(options) {}

  // `is_inserted` says that DuckDB 1.5 has just sent the row (see RespellStruct). Without it, only
  // the values are found whose own text proves that they are wrong.
  // Requires: all rows are of one relation, for which IsInlinedRowsRelation holds.
  absl::StatusOr<std::vector<MisreadValue>> In(const VisitedRow& row, bool is_inserted = false);

 private:
  const CommitView& lake_;
  const Options options_ = {};
  std::optional<std::vector<StoredTree>> columns_;  // read when a row has a suspect value
};

}  // namespace varve
