// Which base backups of a shared log stay, so that every moment of a period can be recovered.
//
// Thread-safety: free functions.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "absl/time/time.h"
#include "catalog/upkeep/recovery_period.h"

namespace varve {

inline constexpr absl::Duration kDefaultLogRetention = kDefaultRecoveryPeriod;
// A recovery replays at most this part of the period.
inline constexpr int kBasesPerRetention = 28;

struct LogRetention {
  absl::Duration period;
  size_t newest_bases = 2;  // stay in any case, for followers
};

// For each base, whether it stays: the newest ones, the last one from before the period, and the
// first one in each part of the period. Requires: `times` are in the order of the bases' slots.
std::vector<bool> ChooseRetainedBases(std::span<const absl::Time> times, absl::Time now,
                                      const LogRetention& retention);

}  // namespace varve
