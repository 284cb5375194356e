// DuckDB's flush and compaction can change values (docs/wrong-answers.md), also in the snapshots
// before a branch began. Such files must not replace main's.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <set>

#include "absl/status/statusor.h"
#include "lake/row_merger.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/object_changes.h"

namespace varve {

// The tables whose rows at the fork now read otherwise on the branch, as far as `merger`, which may
// be null, can read them.
absl::StatusOr<std::set<int64_t>> FindTablesWithChangedPast(const MergeSides& sides,
                                                            const ObjectChanges& objects,
                                                            RowMerger* merger);

}  // namespace varve
