// Reads the pages of one column chunk.
//
// Thread-safety: as the file. Memory: one page, and the dictionary.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "maintenance/worker/parquet_footer.h"

namespace varve::parquet {

// A value, a NULL or an empty list.
struct Entry {
  uint32_t repetition = 0;                // 0: it begins a row
  uint32_t depth = 0;                     // as in Leaf::depths
  std::optional<std::string_view> value;  // as from a ValueDecoder
};

// FailedPrecondition: the chunk is corrupt or unsupported, or the visitor has returned false.
absl::Status ForEachEntry(File* file, const Leaf& leaf, const Chunk& chunk,
                          absl::FunctionRef<bool(const Entry&)> visit);

}  // namespace varve::parquet
