// Cuts the lake of a new tag off at its snapshot (docs/decisions/0036-a-tag-is-the-lake-then.md).
//
// A tag starts as main at its fork. If it names an earlier snapshot, its first commit
//   - erases the versions that begin later, with what belongs to them, and removes later ends;
//   - replaces the files that also hold later rows (lake/revived_files.h);
//   - drops later inlined tables, options of later objects, unused mappings and the deletion queue;
//   - recounts the tables that have changed since, and leaves out their column statistics.
// Clients take a tag's snapshot for the latest one, and answer from its counts and bounds.
//
// Thread-safety: free functions; they need main's commit lock.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "catalog/commit.h"
#include "catalog/read_view.h"
#include "lake/revived_files.h"

namespace varve {

// Adds the changes to `start`, the tag's first commit. Returns the highest id of a file that stays,
// which a merge or a flush may have given out after the snapshot. Reads all versioned rows, and the
// file statistics of the tables that have changed. Requires: `snapshot` is not the fork's last.
absl::StatusOr<int64_t> CutAtSnapshot(const ReadView& fork, SnapshotId snapshot,
                                      const RevivedFiles& files, Commit* start);

}  // namespace varve
