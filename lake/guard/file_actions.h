// What a commit does to existing data files, derived from its rows. Unlike changes_made, the
// actions name the files.
//
//   kCompactTable   ends or erases the file: a merge, a rewrite, or a delete of all its rows
//   kDelete         adds, replaces or removes its delete file
//   kInlinedDelete  adds or removes inlined deletes
//   kFlushInlined   only moves its inlined deletes into its delete file
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/action.h"
#include "catalog/commit_view.h"
#include "catalog/read_view.h"

namespace varve {

// Tables that the commit drops are left out.
absl::StatusOr<std::vector<Action>> FileActionsOf(const CommitView& commit);

// Of the commits after snapshot `after` up to `snapshot`, on the files that `wanted` names. They
// are read from the change feed, which has native commits too and survives a restart or failover.
// Errors: OutOfRange or NotFound (the feed does not have them).
absl::StatusOr<std::vector<Action>> FileActionsBetween(const ReadView& view, SnapshotId after,
                                                       SnapshotId snapshot, const Action& wanted);

}  // namespace varve
