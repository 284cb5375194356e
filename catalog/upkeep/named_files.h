// The one answer to whether a lake still names a file.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/file_paths.h"

namespace varve {

enum class NamedBy : uint8_t { kRef, kRow };

// Visits the full paths that a branch or tag names, and then those of all stored file rows of the
// view, retained or not. A path may come more than once, and one with an alias also comes
// without it (path_aliases.h). The deletion queue names none.
absl::Status ForEachNamedFile(const ReadView& view, const TableDirectories& directories,
                              absl::FunctionRef<void(std::string_view path, NamedBy by)> visit);

}  // namespace varve
