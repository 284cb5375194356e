// What commands check of a catalog's data and delete files.
//
// Thread-safety: one thread.
#pragma once

#include <gflags/gflags.h>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "lake/files/lake_storage.h"
#include "tools/command.h"

DECLARE_bool(allow_missing_files);

namespace varve {

inline constexpr CommandFlag kAllowMissingFilesFlag = {
    "allow_missing_files", "", "go on although files of the current tables are missing"};

// Brings the state back by `make`, unless CheckNeededFiles refuses it. Its warnings follow.
absl::Status IfFilesAreThere(const ReadView& view, absl::FunctionRef<absl::Status()> make);

// Looks for all the files of the state at once, and gives the answers. `is_strict`: one that cannot
// be looked for is an error; otherwise it counts as found, with a warning.
absl::StatusOr<FileExists> LookForFilesOfState(const ReadView& view, bool is_strict);

}  // namespace varve
