// Finds commits that their clients have abandoned.
//
// A DuckDB 1.5 that gets no answer to COMMIT takes that for a failure, and deletes the files it has
// written. If the commit was made after all, the lake names files that are not there, and nobody
// can read those tables until it is retracted (retraction.h).
//
// A commit counts as abandoned when, of the files that DuckDB wrote for it below the lake's data
// path and that the lake still names, all are missing, while a file of another commit is found
// there (in a lake without other files: their directory). So neither one lost file among others
// nor a data path that cannot be seen from here makes one. It no longer counts once restores have
// ended all those files.
//
// Thread-safety: free functions; any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "lake/files/lake_storage.h"

namespace varve {

struct AbandonedCommit {
  SnapshotId snapshot = 0;
  uint64_t files = 0;
  std::string path;         // of one of them
  bool is_current = false;  // the latest snapshot still has one of them
};

struct AbandonedCommitSearch {
  // The snapshots to look at, [first, last], as far as the change feed has them.
  SnapshotId first = 0;
  SnapshotId last = kNoEnd;
  FileExists exists;  // asked once for a commit whose files are there
};

// Calls `visit` for each, the newest first: the order to retract them in. Errors: those of `exists`
// and `visit`; FailedPrecondition (files are missing, and none is found).
absl::Status FindAbandonedCommits(const ReadView& view, const AbandonedCommitSearch& search,
                                  const std::function<absl::Status(const AbandonedCommit&)>& visit);

// The snapshots from `first` on whose commits added a file of a client, as far as the feed has
// them.
absl::StatusOr<std::set<SnapshotId>> SnapshotsWithClientFiles(const ReadView& view,
                                                              SnapshotId first);

// The snapshot of the commit that added a data or delete file, which may begin at an earlier one.
// `path`: the whole, or its last parts. Errors: NotFound (not as far as the change feed goes back),
// InvalidArgument (several commits did).
absl::StatusOr<SnapshotId> SnapshotThatAdded(const ReadView& view, std::string_view path);

}  // namespace varve
