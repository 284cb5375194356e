// The states of a database's lakes that one transaction reads, for others to read too:
// pg_export_snapshot and SET TRANSACTION SNAPSHOT. These are no snapshots of DuckLake.
//
// Thread-safety: any thread. Ownership: an id is valid while somebody holds what it names.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "sql/transaction/database.h"

namespace varve::sql {

struct ExportedSnapshot {
  struct OfLake {
    LakeRef lake;
    ReadView base;
  };
  const Database* database = nullptr;
  std::map<std::string, OfLake, std::less<>> lakes;  // by schema
};

// Returns its id.
std::string RegisterSnapshot(const std::shared_ptr<const ExportedSnapshot>& snapshot);
// Errors: 22023 (there is none, or no longer), 0A000 (it is of another database).
absl::StatusOr<ExportedSnapshot> FindExportedSnapshot(std::string_view id,
                                                      const Database& database);

}  // namespace varve::sql
