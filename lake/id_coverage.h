// Whether a pack of statistics has exactly one row for each file of a pack of files, as far as
// their ids overlap. Cached columns never change, so the answer is remembered while both exist.
// Pruning then costs a step for each pack instead of each file.
//
// Thread-safety: any thread.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include "base/column_batch.h"

namespace varve {

// Positions in a column of ids: [from, to).
struct IdRange {
  size_t from = 0;
  size_t to = 0;
};

// The files from the first id of `rows` to the last. nullopt: one of them has no row, or the
// ids of `rows` repeat or have a NULL. Requires: neither is empty, and `files` ascend.
std::optional<IdRange> FindCoveredFiles(const std::shared_ptr<const ColumnVector>& rows,
                                        const std::shared_ptr<const ColumnVector>& files);

}  // namespace varve
