// Removes the rows of replaced files (catalog/replacements.h) once they are of no use.
//
// Thread-safety: free functions, from any thread.
#pragma once

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"

namespace varve {

// Inlined rows have no file whose deletion would end their time. This is how long DuckDB's clean-up
// leaves a replaced file by default.
inline constexpr absl::Duration kFlushedRowsLifetime = absl::Hours(48);

// Drops each replacement whose rows no retained snapshot showed, whose files are neither in the
// deletion queue nor registered again or, if it has inlined rows, that is older than
// kFlushedRowsLifetime. Commits only if there is one. Requires: the catalog takes commits.
absl::Status PruneReplacements(Catalog* catalog, absl::Time now);

// The same, and erases from the others the inlined rows that no retained snapshot showed. That
// reads all of their rows.
absl::Status ExciseReplacements(Catalog* catalog, absl::Time now);

}  // namespace varve
