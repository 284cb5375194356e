// The values that an added file takes from the `key=value` folders of its path.
//
// Thread-safety: a free function.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/type.h"

namespace varve {

// The text that DuckDB casts to the column's type; nullopt: NULL.
// FailedPrecondition says why readers may not agree on the value.
absl::StatusOr<std::optional<std::string>> HiveValueOf(std::string_view path, std::string_view key,
                                                       const Type& type);

}  // namespace varve
