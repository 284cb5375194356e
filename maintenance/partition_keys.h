// The partition keys that a fold can compute for inlined rows.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace varve {

// The table in which a bucket key looks up the hash of a value, by its type and its text.
inline constexpr std::string_view kHashTable = "_varve_hashes";
inline constexpr std::string_view kHashColumns =
    "_varve_type VARCHAR, _varve_text VARCHAR, _varve_hash BIGINT";

// The key in DuckDB's SQL, for a session in UTC. `value` is an expression of DuckLake's `type`.
// nullopt: only the ducklake extension knows how to compute it.
std::optional<std::string> PartitionKeySql(std::string_view transform, std::string_view type,
                                           std::string_view value);

}  // namespace varve
