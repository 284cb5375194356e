// Changes the numbers of a Parquet column in place, in a time that does not grow with its rows.
//
// Thread-safety: a free function.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

namespace varve::parquet {

// Maps the dictionaries and bounds of a leaf of INT64. False, and the file is unchanged: it is
// compressed, or some values are in no dictionary.
// Requires: `map` keeps the order of the values, and the leaf has no Bloom filter.
absl::StatusOr<bool> MapIntegersInPlace(const std::string& path, size_t leaf,
                                        absl::FunctionRef<int64_t(int64_t)> map);

}  // namespace varve::parquet
