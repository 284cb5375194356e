// The law that a client can read the values that it inlines (lake/statistics/misread_values.h).
//
// Cost: the written inlined rows. Thread-safety: as the view.
#pragma once

#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

// A violation (violation.h) if the commit's one snapshot inlines a value that DuckDB misreads.
// A value that only DuckDB 1.5 misreads is refused only in a lake that it can attach.
absl::Status CheckNestedValues(const CommitView& commit);

}  // namespace varve
