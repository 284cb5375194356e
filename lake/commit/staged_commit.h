// Lets the steps of the pipeline, which work on a RowTransaction, work on a Commit.
//
// Thread-safety: requires the commit lock.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "catalog/commit.h"
#include "catalog/row_transaction.h"

namespace varve {

// Repeats the commit's changes in `rows`. Requires: `rows` reads its base, and has no changes.
absl::Status MirrorCommit(const Commit& commit, RowTransaction* rows);

// Gives the commit the rows that were inserted, updated or deleted since `savepoint`. Requires:
// since then no row got another key, begin or end, and a deleted one was the only one of its key.
absl::Status CopyCorrections(const RowTransaction& rows, uint64_t savepoint, Commit* commit);

}  // namespace varve
