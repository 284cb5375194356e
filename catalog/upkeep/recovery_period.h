// How far back point-in-time recovery reaches, which is for how long scheduled files are held.
//
// The writer's flag decides. It stores a period other than the default in the catalog, so that
// followers and commands hold the same files.
//
// Thread-safety: free functions.
#pragma once

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/catalog_state.h"

namespace varve {

inline constexpr absl::Duration kDefaultRecoveryPeriod = absl::Hours(7 * 24);

// Zero without a shared log. `state` is of the catalog.
absl::Duration RecoveryPeriodOf(const Catalog& catalog, const CatalogState& state);

// Commits the writer's period, if it is not the stored one. Requires: the catalog takes commits.
absl::Status PublishRecoveryPeriod(Catalog* main);

}  // namespace varve
