// What a large commit leaves to later ones (docs/decisions/0033-large-commits.md). The work is
// recorded in the catalog, so that any writer can resume it, and other commits run between its
// steps.
//
// Thread-safety: any thread, also several at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"

namespace varve {

enum class DeferredWork : uint8_t {
  kDrops,   // to store the ends of a dropped table's files
  kExpiry,  // to erase the rows that only expired snapshots showed
};

struct DeferredWorkOptions {
  size_t dropped_rows_per_step = 8'000;
  // Asked before each step; true gives Cancelled.
  std::function<bool()> stop;
  bool waits = true;  // false: an expiry is left to another thread that is finishing it
};

absl::StatusOr<bool> IsPending(DeferredWork work, const CatalogState& state);
// Errors: those of commits.
absl::Status Finish(DeferredWork work, Catalog* catalog, const DeferredWorkOptions& options = {});

// Whether every row is stored as readers see it.
bool HasSettledRows(const CatalogState& state);
// For a commit that reads or copies rows as they are stored: it is prepared only on a base that has
// settled rows. `commit`, if given, stands for Catalog::Commit, and may be called more than once.
// Requires: the request leads its group, or reads widely.
absl::Status CommitOnSettledRows(
    Catalog* catalog, const CommitRequest& request,
    const std::function<absl::Status(const CommitRequest&)>& commit = nullptr);

}  // namespace varve
