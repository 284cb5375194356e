// The conflicts that DuckLake clients miss: same-file, rename, not-null and history.
//
// The conflict matrix (catalog/footprint.h) decides. It is asked only about what damages a lake: it
// also refuses harmless pairs that clients commit today, such as an insert after a rename.
//
// Cost: nothing unless the commit was overtaken; then one row per snapshot since its base, and the
// changes of those that deleted from or compacted one of its tables.
//
// Thread-safety: as the view.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

inline constexpr std::string_view kHistoryRule = "history";

// Takes the inlined deletes out of an overtaken DELETE whose data file a rival DELETE has ended.
// Their rows are gone already, so the two need not conflict.
absl::Status DropRedundantDeletes(RowTransaction* transaction);

absl::Status CheckConflictsSinceBase(const CommitView& commit);

}  // namespace varve
