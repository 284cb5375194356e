// Recognizes the one kind of commit that the guard must never refuse.
//
// Thread-safety: as the view.
#pragma once

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"

namespace varve {

// Whether the commit only unlists and drops empty, superseded tables of inlined rows. DuckDB does
// that after a flush has committed, and deletes the flush's data files if it fails.
absl::StatusOr<bool> IsFlushCleanUp(const CommitView& commit);

}  // namespace varve
