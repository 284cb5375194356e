#include "replication/log_retention.h"

#include <algorithm>
#include <cassert>

namespace varve {

std::vector<bool> ChooseRetainedBases(std::span<const absl::Time> times, absl::Time now,
                                      const LogRetention& retention) {
  assert(retention.newest_bases > 0 && retention.period >= absl::ZeroDuration());
  const size_t newest = times.size() - std::min(times.size(), retention.newest_bases);
  // Writers' clocks may differ, so the search ends at the first base within the period.
  size_t oldest = retention.period == absl::ZeroDuration() ? newest : 0;
  while (oldest < newest && times[oldest + 1] <= now - retention.period) ++oldest;
  // The parts are fixed in time, so that a base that stays is not removed by a later call.
  const auto part_of = [&](size_t base) {
    return (times[base] - absl::UnixEpoch()) / (retention.period / kBasesPerRetention);
  };
  std::vector<bool> stays(times.size());
  for (size_t i = oldest; i < times.size(); ++i) {
    stays[i] = i == oldest || i >= newest || part_of(i) != part_of(i - 1);
  }
  return stays;
}

}  // namespace varve
