// Commits that widen a column, and thereby change values (docs/client-faults.md, "Refusals").
//
// Thread-safety: as the commit.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

// After it has widened a column, DuckDB 1.5 forgets the default of the rows that are older than the
// column until it commits. An UPDATE in that transaction writes NULL for them.
inline constexpr std::string_view kLostDefaultRule = "default-lost-after-widening";
absl::Status CheckWideningKeepsDefaults(const CommitView& commit);

// DuckDB converts a value to DOUBLE without rounding it to FLOAT first, if the transaction has
// inlined it as a FLOAT, or if a file still holds it as a DECIMAL.
inline constexpr std::string_view kWidenedFloatRule = "float-changed-by-widening";
absl::Status CheckWideningKeepsFloats(const CommitView& commit);

}  // namespace varve
