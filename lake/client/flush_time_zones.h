// The part of the rule flush-positions for partitions by the calendar parts of a TIMESTAMPTZ.
//
// DuckDB writes the files in the session's time zone, and finds the ended rows in the global one.
// Neither is known here. The files' row counts show which offsets from UTC the first can have, and
// one of those must explain their deletes.
//
// Thread-safety: as the commit.
#pragma once

#include <cstdint>
#include <span>

#include "absl/status/status.h"
#include "catalog/commit_view.h"
#include "lake/statistics/inlined_values.h"

namespace varve {

// For the rows that the commit moves from `inlined`, which has `columns`, to partitioned files.
absl::Status CheckFlushTimeZones(const CommitView& commit, const RelationSchema& inlined,
                                 std::span<const StoredTree> columns, int64_t partitioning);

}  // namespace varve
