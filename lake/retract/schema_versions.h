// A retraction changes the definitions that past snapshots show. Attached clients have cached the
// old ones by schema_version, so these snapshots get numbers that no client has seen.
//
// That is impossible once a later snapshot has created or altered a table: its number names an
// inlined table, and branches, exports and merges rely on that.
//
// Thread-safety: as the commit.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "catalog/commit.h"
#include "catalog/read_view.h"

namespace varve {

// Raises the schema_version of all snapshots from `first` on by one amount, which it returns.
// Requires: `view` shows the commit's base, and first <= retracted <= its last snapshot.
absl::StatusOr<int64_t> RenumberSchemaVersions(const ReadView& view, SnapshotId first,
                                               SnapshotId retracted, Commit* commit);

}  // namespace varve
