// DuckDB's flush of inlined rows writes a delete file that may hold the deletes of several
// snapshots, and leaves its partial_max NULL. The history gives an upper bound in its place.
//
// Thread-safety: a free function on an immutable view.
#pragma once

#include "absl/status/statusor.h"
#include "catalog/catalog.h"

namespace varve {

// The last snapshot after `after` whose deletes the file may hold; `after` if there is none.
// `file` is a row of ducklake_delete_file without partial_max that is visible at `after`.
absl::StatusOr<SnapshotId> LastFlushedDelete(const ReadView& latest, const Row& file,
                                             SnapshotId after);

}  // namespace varve
