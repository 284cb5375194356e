// Paths of a lake: schemas, tables and files have theirs relative to what they are in, unless they
// say otherwise.
//
// Thread-safety: free functions.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "base/strings.h"

namespace varve {

// Whether it begins with a scheme and "://". ducklake-sdk calls such a path of a table relative.
inline bool IsUrl(std::string_view path) {
  const auto in_scheme = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  const size_t scheme = std::ranges::find_if_not(path, in_scheme) - path.begin();
  return scheme > 0 && path.substr(scheme).starts_with("://");
}

// "base/" and a path that continues it, or the path alone when it is not relative.
inline std::string ResolvePath(std::string_view base, std::string_view path, bool is_relative) {
  return is_relative && !IsUrl(path) ? StrCat(base, path) : std::string(path);
}

}  // namespace varve
