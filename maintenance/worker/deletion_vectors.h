// Reads a delete file in the format `puffin`: one bare deletion vector, or a Puffin file with a
// cumulative one for each snapshot.
//
// Sources: Apache Iceberg's Puffin specification, blob type deletion-vector-v1; duckdb/ducklake,
// src/storage/ducklake_puffin.cpp, for the bare form and the snapshot property.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace varve {

// Decides by the first eight bytes of a file.
bool HoldsDeletionVectors(std::string_view start);

// `snapshot` is 0 if the file does not say. A position comes once for each vector that has it.
// Errors: FailedPrecondition (the file is malformed), and those of `visit`.
absl::Status ForEachDeletedPosition(
    std::string_view file,
    absl::FunctionRef<absl::Status(int64_t position, int64_t snapshot)> visit);

}  // namespace varve
