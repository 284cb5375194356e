// When DuckDB named a data file. Files are numbered in about that order, so the smallest and
// largest time of a pack tell whether it can have a path, whatever folders the files are in.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace varve {

// The milliseconds of the version 7 UUID in "ducklake-UUID…"; nullopt for any other name. Stored in
// columnar files (kPathTimeColumn), so the result for a path must never change.
std::optional<int64_t> TimeOfPath(std::string_view path);

}  // namespace varve
