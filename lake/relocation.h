// Saying where a lake's files lie from now on, after they were moved.
//
// Thread-safety: free functions; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"

namespace varve {

struct Relocation {
  std::string from;    // the data path before
  std::string to;      // and from now on; both end in a slash
  uint64_t paths = 0;  // that were written whole and lay below it: they lead to the new place
};

// Changes the setting data_path, and every whole path below it, at all snapshots: one commit, which
// makes no snapshot. No data file is touched. With `visits_target`, even a lake that had no owner
// record writes one there, so that other lakes spare its files. Errors: InvalidArgument for a path
// that is none, FailedPrecondition when the catalog has no data path, Aborted when another
// transaction changed the same rows meanwhile.
absl::StatusOr<Relocation> Relocate(Catalog* catalog, std::string_view data_path, bool dry_run,
                                    bool visits_target = false);

}  // namespace varve
