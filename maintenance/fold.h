// Runs one job of a FoldPlan: download, worker, upload, commit (docs/maintenance.md, "The fold").
//
// The outputs are scheduled for deletion before they are written, and unscheduled by the commit. So
// a crash at any point leaves no file that the catalog does not know.
//
// Thread-safety: one at a time for a catalog (MaintenanceJournal::BeginRun).
#pragma once

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "maintenance/fold_plan.h"
#include "maintenance/journal.h"

namespace varve {

// Sets the counts and the detail of `event`, and postpones the inputs that the worker rejects.
// Errors: Aborted (a writer came in the way), Cancelled, and those of files, worker and commit.
// Requires: no other job of the lake runs; on a branch, the plan is a cut.
absl::Status RunFold(Catalog* catalog, const FoldPlan& plan, const std::string& worker_program,
                     const std::function<bool()>& is_cancelled, MaintenanceEvent* event);

}  // namespace varve
