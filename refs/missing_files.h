// Looks for a lake's files in storage, where this process can see the data path.
//
// Thread-safety: a free function.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"

namespace varve {

// Those of the full paths that are certainly not there. Empty if neither they nor any sampled file
// of `lake` is found: the data path is then taken to be out of reach.
absl::StatusOr<std::vector<std::string>> FindMissingFiles(const ReadView& lake,
                                                          std::vector<std::string> paths);

}  // namespace varve
