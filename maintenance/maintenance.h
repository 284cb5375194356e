// A round of maintenance on one lake: fold, expire, delete (docs/maintenance.md).
//
// Thread-safety: any thread; the rounds of a catalog follow each other.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "maintenance/fold_plan.h"
#include "maintenance/journal.h"
#include "maintenance/retention_policy.h"

namespace varve {

enum class OrphanAction : uint8_t { kIgnore, kCount, kDelete };

struct MaintenanceRequest {
  std::string worker_program;  // varve
  FoldPlanner::Urgency urgency = FoldPlanner::Urgency::kNow;
  // A table or a schema: only its files are folded and its bounds narrowed. Empty: the lake.
  std::string table;
  bool folds = true;
  bool expires = true;
  bool narrows = true;  // bounds
  bool deletes = true;  // scheduled files
  RetentionFlags retention;
  bool obeys_options = true;  // as for RetentionPolicy::Read
  OrphanAction orphans = OrphanAction::kIgnore;
  // No further job begins after this time, so that other lakes get their turn.
  absl::Time deadline = absl::InfiniteFuture();
  absl::Time now = absl::Now();
  std::function<bool()> is_cancelled = [] { return false; };
};

// Returns what it did and what failed, which is also in the lake's journal.
// Errors: NotFound (the table), Cancelled, those of reading the catalog.
// Requires: the catalog is a lake's main.
absl::StatusOr<std::vector<MaintenanceEvent>> MaintainLake(Catalog* catalog,
                                                           const MaintenanceRequest& request);

// What MaintainLake and CutTable begin with: waits for other rounds, which wait in turn while the
// result lives.
absl::StatusOr<MaintenanceJournal::Run> BeginRound(Catalog* catalog,
                                                   const MaintenanceRequest& request);

// Folds the files of a table apart, so that none holds changes from both sides of the snapshot.
absl::Status CutTable(Catalog* catalog, int64_t table, SnapshotId snapshot,
                      const MaintenanceRequest& request);

}  // namespace varve
