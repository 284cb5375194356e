// Looks for a lake's files at the place that `relocate` is about to name.
//
// The machine that has the catalog may not see the files at all, so only evidence refuses a target:
// its bucket does not exist, or it lacks all or part of a file that is still at the old place.
// Anything else that could not be confirmed is a warning.
//
// Thread-safety: a free function; any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "lake/relocation.h"

namespace varve::admin {

// Probes a sample of the files in `view`, which is the lake before the relocation, and returns the
// warnings. FailedPrecondition: the target is wrong.
absl::StatusOr<std::vector<std::string>> CheckRelocationTarget(const ReadView& view,
                                                               const Relocation& relocation);

// For the lake after the relocation: a warning if a file outside its data path is missing.
absl::StatusOr<std::optional<std::string>> CheckFilesLeftOutside(const ReadView& view);

}  // namespace varve::admin
