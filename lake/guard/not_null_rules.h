// Columns that a commit makes NOT NULL.
//
// Thread-safety: as the view.
#pragma once

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"

namespace varve {

// Whether the row sets NOT NULL on a column whose statistics do not rule out a NULL.
absl::StatusOr<bool> ForbidsPossibleNulls(const CommitView& commit, const VisitedRow& column);

// Rule null-in-not-null-column, for such columns. Some clients take missing statistics for no
// NULLs.
absl::Status CheckNewNotNulls(const CommitView& commit);

}  // namespace varve
