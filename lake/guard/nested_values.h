// DuckDB inlines a list, struct or map as text, and reads that with a cast which changes some
// strings inside, or fails on them. A backslash before the bracket does not help.
//
// Cost: the written inlined rows. Thread-safety: as the view.
#pragma once

#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

// A violation (violation.h) if the commit's one snapshot inlines such a value.
absl::Status CheckNestedValues(const CommitView& commit);

}  // namespace varve
