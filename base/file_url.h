// The URLs by which DuckDB names local files.
//
// Thread-safety: a free function.
#pragma once

#include <string_view>

namespace varve {

// "/lake/" for "file:///lake/", "file://localhost/lake/" and "file:/lake/". Any other path stays.
inline std::string_view WithoutFileScheme(std::string_view path) {
  for (const std::string_view scheme : {"file://localhost/", "file:///", "file:/"}) {
    const bool has_host = scheme == "file:/" && path.starts_with("file://");
    if (path.starts_with(scheme) && !has_host) return path.substr(scheme.size() - 1);
  }
  return path;
}

}  // namespace varve
