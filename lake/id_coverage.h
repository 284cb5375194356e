// Whether a pack of statistics has exactly one row for each file of a pack of files, as far as
// their ids overlap. Packs never change, so the answer is remembered while both exist. Pruning
// then costs a step for each pack instead of each file, and reads no pack that it rules out.
//
// Thread-safety: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "base/column_batch.h"

namespace varve {

// Positions in a column of ids: [from, to).
struct IdRange {
  size_t from = 0;
  size_t to = 0;
};

// The file ids of a pack of statistics, which are read only if they are needed.
struct IdPack {
  std::shared_ptr<const void> identity;  // equal only for the same ids
  int64_t first = 0;
  int64_t last = 0;
  std::function<std::shared_ptr<const ColumnVector>()> read;  // null: they cannot be read
};

// The files from the first id of `rows` to the last. nullopt: one of them has no row, or the ids of
// `rows` repeat, have a NULL or cannot be read. Requires: neither is empty, and `files` ascend.
std::optional<IdRange> FindCoveredFiles(const IdPack& rows,
                                        const std::shared_ptr<const ColumnVector>& files);

}  // namespace varve
