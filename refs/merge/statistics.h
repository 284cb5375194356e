// The statistics of a table that both sides of a merge have written to: counts are added. The
// branch's bounds are staged as they are, and the commit pipeline widens them by main's.
//
// Thread-safety: free functions.
#pragma once

#include <optional>

#include "base/row.h"
#include "relations/relation.h"

namespace varve {

constexpr bool IsStatistics(RelationId relation) {
  return relation == kTableStats || relation == kTableColumnStats;
}

// One row as the three lakes have it. Requires: IsStatistics.
Row CombineStatistics(const RelationSchema& relation, const std::optional<Row>& fork,
                      const Row& branch, const Row& main);

}  // namespace varve
