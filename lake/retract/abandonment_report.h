// An abandoned commit (abandoned_commits.h) and its remedy, in the same words for the log, the
// page and `varve doctor`.
//
// Thread-safety: a value type and free functions.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "lake/inspect/health.h"
#include "lake/retract/abandoned_commits.h"

namespace varve {

struct Abandonment {
  SnapshotId snapshot = 0;
  std::string path;         // of a missing file
  std::string obstacle;     // why it cannot be retracted; empty: it can
  bool is_current = false;  // the latest snapshot has a missing file

  bool operator==(const Abandonment&) const = default;
};

// Returns why the commit cannot be retracted, or an empty text if it can. An obstacle lets later
// commits go on, so a failure that may pass, such as a running clean-up, is returned as an error.
absl::StatusOr<std::string> FindObstacleToRetraction(Catalog* catalog, SnapshotId snapshot);

// nullopt: the commit has its files. If it was not `may_be_unanswered` (doubt_record.h), or is
// inherited (catalog/lineage.h), that is the obstacle. Changes nothing. Errors: those of
// FindAbandonedCommits.
absl::StatusOr<std::optional<Abandonment>> CheckAbandonment(Catalog* catalog, SnapshotId snapshot,
                                                            const FileExists& exists,
                                                            bool may_be_unanswered);

HealthCheck HealthOf(const Abandonment& abandonment, const std::string& catalog_path);

}  // namespace varve
