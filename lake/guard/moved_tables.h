// A client moves a table to another lake by registering its files there. It then drops the table
// here, and erases the rows of its files instead of ending or scheduling them.
//
// Thread-safety: as the view.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"

namespace varve {

// Never on a branch, since main keeps the files.
absl::StatusOr<bool> MovesTableAway(const CommitView& commit, int64_t table);

// A violation (violation.h) if a pin shows the table, whose past goes with its files.
absl::Status CheckMoveKeepsPins(const CommitView& commit, int64_t table);

}  // namespace varve
