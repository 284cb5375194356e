// Lets the commit pipeline check users' unique indexes in commits that no SQL session makes, such
// as a merge. An index's condition is SQL, so the check itself lies in the room above.
//
// Thread-safety: set it before any other thread starts.
#pragma once

#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

// It is null in a program without SQL.
inline absl::Status (*check_unique_indexes)(const CommitView& commit) = nullptr;

}  // namespace varve
