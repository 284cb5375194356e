// Refuses a compaction that leaves out a hidden column (lake/hidden_columns.h). The restores of
// earlier releases have left files with such columns.
//
// Cost: the inputs and outputs of the compaction. Thread-safety: as the view.
#pragma once

#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

// Returns a violation (lake/guard/violation.h) if an input has values that an output lacks.
absl::Status CheckCompactionKeepsColumns(const CommitView& commit);

}  // namespace varve
