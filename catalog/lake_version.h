// The version of DuckLake that a catalog says it has.
//
// Thread-safety: as the view.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"

namespace varve {

// Empty: it says none.
absl::StatusOr<std::string> LakeVersion(const ReadView& view);

// For whatever changes or deletes rows on the server's own judgement. FailedPrecondition: the lake
// has a version whose rules this release does not know. A missing version is left to `heal`.
absl::Status CheckVersionIsKnown(const ReadView& view);

// Returns whether DuckDB 1.5 can attach a lake of this version. It opens nothing after 1.0.
bool IsOpenToDuckDb15(std::string_view version);

}  // namespace varve
