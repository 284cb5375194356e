// The rows that a ref starts with, beyond those of main.
//
// DuckDB caches definitions by schema version and statistics by next file id. A client that stays
// attached while its branch is replaced would take the old branch's for the new one's. So the
// counters that a branch gave out are *retired* with its name, and a later ref of that name starts
// above them: its copy of the fork's snapshot has raised counters. A merge takes that jump out.
//
// Thread-safety: free functions; they need main's commit lock.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/commit.h"
#include "catalog/ref_set.h"

namespace varve {

// Branches start with this global option set to false, so that CHECKPOINT does not copy the lake.
// It is not merged.
inline constexpr std::string_view kAutoCompactOption = "auto_compact";

// Adds the ref's first commit to `commit` of `main`, whose base is the fork. A tag of an earlier
// snapshot is cut off there (tag_cut.h). Errors: those of ClaimFilesOfTag.
absl::Status StartRef(const Catalog& main, Commit* commit, const Ref& ref);

// Requires: the base of the commit lists the ref.
absl::Status RetireCounters(Commit* commit, const Ref& ref);

}  // namespace varve
