// The partition keys that a fold can compute for inlined rows.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace varve {

// The key in DuckDB's SQL, for a session in UTC. `value` is an expression of DuckLake's `type`.
// nullopt: only the ducklake extension knows how to compute it.
std::optional<std::string> PartitionKeySql(std::string_view transform, std::string_view type,
                                           std::string_view value);

}  // namespace varve
