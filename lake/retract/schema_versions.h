// A retraction changes the definitions that past snapshots show. Attached clients have cached the
// old ones by schema_version, so these snapshots get numbers that no client has seen.
//
// Inlined tables and ducklake_schema_versions keep theirs. So only the begin of a version tells
// whether a snapshot has it (lake/inlined_columns.h).
//
// Thread-safety: as the commit.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "catalog/commit.h"
#include "catalog/read_view.h"

namespace varve {

// Raises the schema_version of all snapshots from `first` on by one amount, which it returns.
// Requires: `view` shows the commit's base, and `first` is not after its last snapshot.
absl::StatusOr<int64_t> RenumberSchemaVersions(const ReadView& view, SnapshotId first,
                                               Commit* commit);

}  // namespace varve
