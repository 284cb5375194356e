// What must hold for the rows of a table whoever commits, and whatever the cause of a breach.
//
//   row-count      Files that replace files or inlined rows hold as many rows as those. A commit
//                  that only compacts, rewrites or flushes a table leaves its row count as it is.
//   deleted-twice  A row or file that has ended does not end again.
//
// The counts come from the changed rows alone, not from what the guard or the statistics make of
// them. Where the catalog leaves a count open, only a certain difference is a breach.
//
// Cost: the changed files and inlined rows; a compaction also reads its table's delete files.
// Thread-safety: as the view.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

inline constexpr std::string_view kRowCountRule = "row-count";
inline constexpr std::string_view kDeletedTwiceRule = "deleted-twice";

// Both return a violation (violation.h), an error of reading, or OK.
absl::Status CheckRowCounts(const CommitView& commit);
absl::Status CheckNothingIsDeletedTwice(const CommitView& commit);

}  // namespace varve
