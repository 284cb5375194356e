// Looks for a lake's files at the place that `relocate` is about to name.
//
// A target is refused unless this process finds the files there, since a mistyped one would leave
// every table unreadable.
//
// Thread-safety: a free function; any thread.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "lake/relocation.h"

namespace varve::admin {

// Probes a sample of the files in `view`, which is the lake before the relocation.
// FailedPrecondition: the target is wrong, or cannot be checked.
absl::Status CheckRelocationTarget(const ReadView& view, const Relocation& relocation);

// For the lake after the relocation: a warning if a file outside its data path is missing.
absl::StatusOr<std::optional<std::string>> CheckFilesLeftOutside(const ReadView& view);

}  // namespace varve::admin
