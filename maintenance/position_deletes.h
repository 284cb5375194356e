// The field ids of Iceberg's position delete files. DuckLake's have others.
#pragma once

#include <cstdint>

namespace varve {

inline constexpr int64_t kDeletedPathField = 2147483546;
inline constexpr int64_t kDeletedPositionField = 2147483545;

}  // namespace varve
