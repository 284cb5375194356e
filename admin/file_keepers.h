// Why a lake still has a file or a snapshot: who keeps it, and what would let it go.
//
// Thread-safety: free functions. `main` is no ref's catalog.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "lake/inspect/health.h"
#include "maintenance/retention_policy.h"

namespace varve::admin {

struct Keeper {
  std::string name;
  std::string release;
  uint64_t files = 0;
  std::optional<uint64_t> bytes = 0;  // nullopt: storage does not tell some of the sizes
};

// A file counts for each of its keepers. With `path`, only for the files that end with it.
absl::StatusOr<std::vector<Keeper>> KeepersOfFiles(const Catalog& main, std::string_view path = "");

// Without files and bytes. NotFound: it has expired, or has never been.
absl::StatusOr<std::vector<Keeper>> KeepersOfSnapshot(const Catalog& main, SnapshotId snapshot,
                                                      const RetentionFlags& flags);

// nullopt: the catalog may delete as much as an owner.
absl::StatusOr<std::optional<HealthCheck>> CheckOwnership(const Catalog& main, bool uses_storage);
inline constexpr std::string_view kOwnershipCheck = "ownership";

}  // namespace varve::admin
