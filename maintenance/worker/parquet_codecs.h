// Decompresses Parquet pages.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "maintenance/worker/parquet_format.h"

namespace varve::parquet {

// FailedPrecondition: the codec is unknown, or the result does not have `size` bytes.
absl::StatusOr<std::string> Decompress(Codec codec, std::string_view page, int64_t size);

}  // namespace varve::parquet
