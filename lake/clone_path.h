// A clone takes every file below its data path for its own, and may delete it. So that path must
// have no file of an origin, nor be one where an origin writes.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/status.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/file_paths.h"

namespace varve {

enum class CloneStep : uint8_t {
  kCreation,    // the view is of the origin
  kRelocation,  // of the clone, whose own files move
};

// InvalidArgument names what is in the way. Requires: `data_path` ends with '/'.
absl::Status CheckCloneStaysApart(const ReadView& view, const TableDirectories& directories,
                                  std::string_view data_path, CloneStep step);

}  // namespace varve
