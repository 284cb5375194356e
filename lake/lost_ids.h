// Keeps the ids of lost commits (catalog/lost_commits.h) from being used again.
//
// An attached DuckDB caches schemas by schema_version, statistics by next_file_id, name mappings by
// their ids, and the absence of inlined deletes by snapshot id. It survives a recovery of the
// server, and would take a new commit with the same numbers for the one that it has seen.
//
// Thread-safety: any thread that does not hold the commit lock.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/commit.h"
#include "catalog/snapshot_counters.h"

namespace varve {

// Call it before reading the counters that a commit will go on from. Once after each loss, on main
// and on each branch, it commits an empty snapshot whose id and counters lie beyond what the lost
// commits can have reached. Does nothing where the catalog takes no commits.
absl::Status SkipLostIds(Catalog* catalog);

// The same for a lake that has come with ids of its own, by an import, clone or dump, to the name
// of a dropped one whose highest counters were `retired`.
absl::Status SkipRetiredIds(const SnapshotCounters& retired, Catalog* catalog);

// The loss after which main or a ref has last skipped ids; empty: it never has.
absl::StatusOr<std::string> ReadSkippedLoss(const CatalogState& state);
// For a new ref whose counters begin beyond those that the lost commits can have reached.
void InheritSkippedLoss(const std::string& loss, Commit* start);

// Whether this process has skipped the id. A writer that chose it just before has lost a race.
bool WasSkipped(const Catalog& catalog, SnapshotId snapshot);

}  // namespace varve
