// The law that no data file hides a live column (lake/hidden_columns.h).
//
// Cost: the live files of a table in which a column returns.
// Thread-safety: as the view.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

inline constexpr std::string_view kHiddenColumnRule = "hidden-column";

// A violation (violation.h) if the commit brings back a column that a live file or inlined row
// hides.
absl::Status CheckReturningColumns(const CommitView& commit);
}  // namespace varve
