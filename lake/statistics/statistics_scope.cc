#include "lake/statistics/statistics_scope.h"

#include <cassert>
#include <string>
#include <utility>

#include "base/status.h"
#include "catalog/lake_version.h"

namespace varve {

absl::StatusOr<StatisticsScope> ReadStatisticsScope(const CommitView& lake,
                                                    IsShownFunction is_shown) {
  assert(is_shown != nullptr);
  VARVE_ASSIGN_OR_RETURN(const std::string version,
                         LakeVersion(ReadView(lake.before(), lake.before()->last_snapshot)));
  // A lake that has lost its version may get 1.0 back from heal.
  const bool admits_duckdb15 = version.empty() || IsOpenToDuckDb15(version);
  return StatisticsScope{.is_shown = std::move(is_shown),
                         .duckdb15_reads = admits_duckdb15,
                         .duckdb15_wrote = admits_duckdb15};
}

}  // namespace varve
