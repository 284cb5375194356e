// The invariants of the rows that a commit changes: the errors of `varve verify`, and the rules
// live-file, one-delete-file and visible-row-erased (docs/commit-guard.md).
//
// Cost: look-ups by key for each changed row. A commit that takes something away from rows it does
// not change (it narrows a table's bounds, lowers next_row_id, erases a mapping) also reads those.
//
// Thread-safety: as the index.
#pragma once

#include "absl/status/status.h"
#include "catalog/commit_view.h"
#include "lake/guard/reverse_index.h"

namespace varve {

// A lake is created, migrated or taken apart.
bool ChangesBuiltinRelations(const CommitView& commit);
// Some writers commit the rows of a snapshot before the snapshot (CatalogState::draft_reach).
bool IsPieceOfSnapshot(const CommitView& commit);

absl::Status CheckInvariants(const CommitView& commit, ReverseIndex* index);

}  // namespace varve
