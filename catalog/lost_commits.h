// Records that a catalog may lack commits that clients have seen: it was restored from a backup,
// taken over from a writer that replicates asynchronously, or had unsynced commits at a power
// failure. lake/lost_ids.h then skips the ids that those commits may have used.
//
// Thread-safety: any thread. All functions take main's catalog.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "store/row_store.h"

namespace varve {

// Only in memory, so it can be called before the catalog takes commits.
void NoteLostCommits(const Catalog& main);
// The same for a store that no catalog has open. It is synced, and is no commit.
absl::Status NoteLostCommits(RowStore* store);

// A text that names the latest loss; nullopt: there has been none. Commits one that is only in
// memory. Requires: the catalog takes commits.
absl::StatusOr<std::optional<std::string>> SaveLatestLoss(Catalog* main);
absl::StatusOr<bool> HasSavedLoss(const Catalog& main);

// For a catalog that has just been created. If the one that lists it has lost commits, those may
// have created another in its place. Requires: both take commits.
absl::Status InheritLoss(Catalog* parent, Catalog* blank);

}  // namespace varve
