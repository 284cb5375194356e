// Named holds that keep the files of a backup for a time.
//
// Like a file lease (file_leases.h), one holds every file that is scheduled for deletion after it
// was placed, and no snapshot.
//
// Thread-safety: free functions, from any thread. They take main's catalog or state.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/file_leases.h"

namespace varve {

// Those that have not expired, by name.
absl::StatusOr<std::map<std::string, FileLease>> ReadBackupHolds(const CatalogState& state,
                                                                 absl::Time now);

// A hold of the same name keeps what it holds, and gets the new end.
// Errors: InvalidArgument, as for a lease (pins.h).
absl::StatusOr<FileLease> PlaceBackupHold(Catalog* main, const std::string& name,
                                          absl::Duration period);
// Returns whether there was one.
absl::StatusOr<bool> RemoveBackupHold(Catalog* main, const std::string& name);

}  // namespace varve
