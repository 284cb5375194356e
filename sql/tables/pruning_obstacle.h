// Why the data files of a query were not pruned by their statistics.
//
// Thread-safety: constants.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace varve::sql {

enum class PruningObstacle : uint8_t { kJoin, kCondition, kBound, kTransaction, kStorage };

struct PruningObstacleInfo {
  std::string_view name;  // the label in metrics
  std::string_view explanation;
};

inline constexpr auto kPruningObstacles = std::to_array<PruningObstacleInfo>({
    {"join", "the files are not joined with the statistics of one table and column"},
    {"condition", "a condition on the statistics is not understood"},
    {"bound", "a bound cannot be cast as the query asks"},
    {"transaction", "the transaction is SERIALIZABLE, or has changed files or statistics"},
    {"storage", "the statistics are not in columnar form yet"},
});

constexpr const PruningObstacleInfo& InfoOf(PruningObstacle obstacle) {
  return kPruningObstacles[static_cast<size_t>(obstacle)];
}

}  // namespace varve::sql
