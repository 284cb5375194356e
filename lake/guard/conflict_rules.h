// The conflicts that DuckLake clients miss: same-file, rename, not-null and history.
//
// Both sides are judged by their rows (commit_effects.h). Only pairs that damage a lake are
// refused. The conflict matrix of native transactions (catalog/footprint.h) also refuses harmless
// pairs that clients commit today, such as an insert after a rename.
//
// Cost: nothing unless the commit was overtaken. If it also deletes, compacts or changes a
// definition, the files, inlined rows and definitions that were changed since its base are read
// once.
//
// Thread-safety: as the view.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

inline constexpr std::string_view kHistoryRule = "history";

absl::Status CheckConflictsSinceBase(const CommitView& commit);

}  // namespace varve
