// Leases for readers that know their files and never ask the catalog again, as Iceberg engines do.
//
// A file lease holds the files that are scheduled for deletion after it was taken. Unlike a pin it
// holds no snapshot, so it hinders neither expiry nor retraction. None is ever renewed, because
// that would hold its files for ever.
//
// Thread-safety: free functions, from any thread.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"

namespace varve {

struct FileLease {
  Csn csn = 0;
  absl::Time expires;
};

// Those that have not expired, oldest first.
absl::StatusOr<std::vector<FileLease>> ReadFileLeases(const CatalogState& state, absl::Time now);

// Holds what main and its refs name from now on, for `period` and at most a quarter longer. Commits
// once in such a quarter. Requires: the period is positive.
absl::Status LeaseFiles(Catalog* main, absl::Duration period);

}  // namespace varve
