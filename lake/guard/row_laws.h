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

#include <cstdint>
#include <map>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "catalog/commit_view.h"

namespace varve {

inline constexpr std::string_view kRowCountRule = "row-count";
inline constexpr std::string_view kDeletedTwiceRule = "deleted-twice";

// A number of rows, as far as the catalog tells it.
struct CountRange {
  int64_t least = 0;
  int64_t most = 0;

  void Add(const CountRange& other);
};

// By how many rows each table grows whose files or inlined rows the commit changes.
absl::StatusOr<std::map<int64_t, CountRange>> CountGrowth(const CommitView& commit);

// Both return a violation (violation.h), an error of reading, or OK.
absl::Status CheckRowCounts(const CommitView& commit);
absl::Status CheckNothingIsDeletedTwice(const CommitView& commit);

}  // namespace varve
