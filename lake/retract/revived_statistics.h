// The statistics of tables that get rows back by a retraction.
//
// Later commits have counted on from the retracted one, so statistics are not put back. But clients
// prune by them, and narrow them when they rewrite files: each bound is widened by what it was
// before the retracted commit, when it held for all rows that come back.
//
// Thread-safety: one thread. Private to lake/retract/.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "catalog/commit.h"
#include "lake/retract/row_edit.h"

namespace varve {

class RevivedStatistics {
 public:
  // An edit of a table's content that is retracted.
  void AddRetracted(const RowEdit& edit);
  // After those, all edits from the retracted commit on, in their order.
  void AddHistory(const RowEdit& edit);
  // `view`: of the commit's base.
  absl::Status Apply(const ReadView& view, Commit* commit) const;

 private:
  struct Table {
    int64_t rows = 0;  // of files and inlined, that are live again
    // What the statistics were that have changed since, by column; nullopt: there were none.
    std::map<int64_t, std::optional<Row>> columns;
  };
  std::map<int64_t, Table> tables_;
};

}  // namespace varve
