// Which of a database's lakes is meant where none is named: that of public, else the only one.
// Commands, SQL, the page and the Iceberg catalog all ask here.
//
// Thread-safety: free functions.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"

namespace varve {

// On this channel the server tells each new snapshot of the chosen lake; the payload is its id.
inline constexpr std::string_view kSnapshotChannel = "varve_snapshots";

// Also one that is incomplete or under repair, unlike CheckHasLake.
bool HoldsLake(const Catalog& catalog);

// `with_lakes`: the schemas that hold one. Without any, it is public. InvalidArgument lists them.
absl::StatusOr<std::string> ChooseUnnamedLake(std::span<const std::string> with_lakes);

}  // namespace varve
