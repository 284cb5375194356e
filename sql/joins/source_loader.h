// Reads the sources of a join into memory, each restricted to the keys of those read before it.
//
// Thread-safety: a free function.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/row.h"
#include "sql/joins/join_plan.h"
#include "sql/joins/join_rows.h"

namespace varve::sql {

// The status that hands a query over to the general engine.
absl::Status LeaveToGeneralEngine(std::string_view reason);

// The rows of each source that pass its filters and may find a partner, indexed by its keys.
// `explanation`: gets what was done, unless it is null.
absl::StatusOr<std::vector<SourceRows>> LoadSources(const JoinPlan& plan, const Row& parameters,
                                                    const Row& constants,
                                                    std::vector<std::string>* explanation);

}  // namespace varve::sql
