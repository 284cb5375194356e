// The law that no data file hides a live column (lake/hidden_columns.h).
//
// Cost: the live files of a table in which a column returns, and the inputs of a compaction.
// Thread-safety: as the view.
#pragma once

#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

// A violation (violation.h) if the commit brings back a column that a live file or inlined row
// hides.
absl::Status CheckReturningColumns(const CommitView& commit);
// A violation if it compacts such a file without the column. Earlier releases have left some.
absl::Status CheckCompactionKeepsColumns(const CommitView& commit);

}  // namespace varve
