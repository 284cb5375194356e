// The steps for files that leave the lake or return to it (docs/life-of-a-file.md). Both go by the
// changed rows alone.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/row_transaction.h"
#include "lake/commit_pipeline.h"

namespace varve {

// `commit`, in all of these: null unless the origin holds the commit lock.

// Schedules the files that the lake has written, and whose last row the commit erases. Added files
// and their delete files are forgotten instead.
absl::Status QueueLeavingFiles(const PendingCommit& pending, RowTransaction* rows, Commit* commit);

// Passes the files that the commit names again through the gate (lake/files/file_gate.h), and takes
// them out of the deletion queue.
absl::Status AdmitReturningFiles(const Catalog& catalog, const PendingCommit& pending,
                                 RowTransaction* rows, const Commit* commit);

// Notes the borrowed files, which may be another lake's (lake/files/other_lakes.h).
absl::Status NoteForeignFiles(const Catalog& catalog, RowTransaction* rows);

}  // namespace varve
