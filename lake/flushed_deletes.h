// DuckDB's flush of inlined rows writes a delete file that may hold the deletes of several
// snapshots, and leaves its partial_max NULL. The history gives an upper bound in its place.
//
// Thread-safety: a free function on an immutable view.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"

namespace varve {

// A row of ducklake_delete_file without partial_max, whose data file has one.
struct FlushedDeletes {
  int64_t id = 0;
  int64_t table_id = 0;
  SnapshotId begin = 0;
  int64_t count = 0;
};

// The last snapshot after `after` whose deletes the file may hold; `after` if there is none.
// Requires: the file is visible at `after`.
absl::StatusOr<SnapshotId> LastFlushedDelete(const ReadView& latest, const FlushedDeletes& file,
                                             SnapshotId after);

}  // namespace varve
