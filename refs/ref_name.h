// Names of refs, and the database names that select one: LAKE@REF, or LAKE@REF~ID.
//
// Thread-safety: free functions.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace varve {

inline constexpr std::string_view kMainRef = "main";
inline constexpr size_t kMaxRefName = 200;  // bytes

// InvalidArgument unless it is made of letters, digits and "_-./", begins with a letter, a digit or
// '_', and is not "main". No part between slashes is empty, or begins or ends with '.'. These need
// no quotes in a connection string, a URL or a shell.
absl::Status CheckRefName(std::string_view name);

// Borrows from the name that was split.
struct DatabaseName {
  std::string_view lake;
  std::string_view ref = kMainRef;     // "lake@" names the empty ref, which never exists
  std::optional<std::string_view> id;  // if given, no later ref of the name is meant

  static DatabaseName Split(std::string_view database);
  bool is_main() const { return ref == kMainRef; }
  // The database name of another ref of the lake.
  std::string WithRef(std::string_view other) const;
};

}  // namespace varve
