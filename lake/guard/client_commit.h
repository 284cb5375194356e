// Where a DuckLake client's commit stands among the others.
//
// Thread-safety: as the view.
#pragma once

#include "catalog/commit_view.h"

namespace varve {

// The snapshot at which the client did its work. A retry sends old work in a new transaction, and
// names its base when it looks for conflicts (catalog/conflict_history.h).
SnapshotId ClientBase(const CommitView& commit);

// Whether it adds a snapshot, and others have been added since ClientBase.
bool IsOvertaken(const CommitView& commit);

}  // namespace varve
