// Deletes files from a lake's data path: scheduled ones, and orphans.
//
// Both read the owner record (lake/files/ownership.h) at every step.
//
// Thread-safety: one at a time for a catalog (MaintenanceJournal::BeginRun).
#pragma once

#include <functional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/upkeep/deletion_queue.h"
#include "maintenance/journal.h"

namespace varve {

// Whether a scheduled file has waited long enough.
using IsDue = std::function<bool(const QueuedFile&)>;

// Deletes the scheduled files below the data path that are due and not held
// (catalog/upkeep/deletion_queue.h), each before its row. Counts them in `event`.
absl::Status DeleteScheduledFiles(Catalog* catalog, const IsDue& is_due,
                                  const std::function<bool()>& is_cancelled,
                                  MaintenanceEvent* event);
// Due are those that were scheduled before `older_than`.
absl::Status DeleteScheduledFiles(Catalog* catalog, absl::Time older_than,
                                  const std::function<bool()>& is_cancelled,
                                  MaintenanceEvent* event);

// Counts the files named ducklake-* below the data path that neither the lake nor a ref knows. With
// `deletes`, removes those that a scan of this process found at least three days before `now`, if
// the catalog owns the data path.
// FailedPrecondition: that would be over a tenth of all files, so the path may be shared.
absl::Status ScanForOrphans(Catalog* catalog, bool deletes, absl::Time now,
                            const std::function<bool()>& is_cancelled, MaintenanceEvent* event);

}  // namespace varve
