// The steps by which the owner of statistics (lake/statistics) takes part in the pipeline.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/row_transaction.h"
#include "lake/commit_pipeline.h"

namespace varve {

// For heal it reads every table; for the other origins, what the commit changes.
absl::Status CorrectStatistics(const Catalog& catalog, const PendingCommit& pending,
                               RowTransaction* rows);

absl::Status AnnounceStatistics(const Catalog& catalog, const PendingCommit& pending,
                                RowTransaction* rows);

}  // namespace varve
