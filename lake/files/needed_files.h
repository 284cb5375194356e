// Looks in storage for all the files that a state of a catalog needs, as before a restore.
//
// Thread-safety: free functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "lake/files/lake_storage.h"

namespace varve {

struct NeededFiles {
  std::vector<std::string> current;  // of the last snapshot
  std::vector<std::string> others;   // only of earlier retained snapshots, or of refs
};
// By their full paths, each once.
absl::StatusOr<NeededFiles> ListNeededFiles(const ReadView& view);

// FailedPrecondition: files of the last snapshot are missing, unless that is allowed. Otherwise
// returns a warning for each kind of file that is missing or could not be looked for.
absl::StatusOr<std::vector<std::string>> CheckNeededFiles(
    const ReadView& view, bool allows_missing, const LakeStorage::Progress& progress = nullptr);

}  // namespace varve
