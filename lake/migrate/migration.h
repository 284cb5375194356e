// Brings a catalog to a newer version of DuckLake.
//
// A migration does what DuckLake's own client does when it attaches an older catalog with
// AUTOMATIC_MIGRATION, and mends what older clients left wrong. It is one commit, which makes no
// snapshot: all of it or nothing. Begins and ends stay, and so does what every snapshot shows, but
// for what is mended. Rows are rewritten only where a value changes: that a catalog has other
// columns now, or other names for them, is said by the relation directory alone
// (docs/decisions/0019-migration.md).
//
// Memory grows with the rows that change, not with the catalog.
//
// Thread-safety: free functions; any thread. Views that are open stay as they are. Transactions
// that are open get a conflict when they commit.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/lake_version.h"
#include "relations/ducklake_version.h"

namespace varve {

// What a step changes.
struct MigrationStep {
  std::string version;    // of DuckLake that asks for it
  std::string_view what;  // what is counted: "tables of inlined rows whose columns are renamed"
  uint64_t count = 0;
};

struct MigrationReport {
  std::string from;                   // versions
  std::string to;                     // the same: there is nothing to do
  std::vector<MigrationStep> steps;   // in order, also those that find nothing to change
  std::vector<std::string> warnings;  // what could not be mended, a line each
  Csn csn = 0;                        // of the commit; 0: none was made
};

// What MigrateCatalog would do. `to` is "1.0" or "1.1". Errors: InvalidArgument for another one;
// FailedPrecondition when the catalog is newer than that, of a version not known here, or has a
// column that stands in the way (named, with its table).
absl::StatusOr<MigrationReport> PlanMigration(const ReadView& view,
                                              std::string_view to = kNewestDuckLake);

// Migrates. Errors: those of PlanMigration and of commits; then nothing has changed.
absl::StatusOr<MigrationReport> MigrateCatalog(Catalog* catalog,
                                               std::string_view to = kNewestDuckLake);

}  // namespace varve
