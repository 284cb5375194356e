// What the keys of bounds say about a comparison of their texts (statistics_condition.h).
//
// Thread-safety: free functions and value types.
#pragma once

#include <cstdint>
#include <optional>

#include "base/int128.h"
#include "lake/pruning/statistics_condition.h"

namespace varve {

// The outcomes of `op` for all values between two whose orders are known.
Outcomes OutcomesBetween(ValueOrder low, ValueOrder high, Comparison op);

// The outcomes of a comparison for all texts that are kept as keys in [low, high].
Outcomes OutcomesOfKeys(const StatisticsCondition& comparison, const Type& type, int128_t low,
                        int128_t high);

// OutcomesOfKeys for one pack after the other. Their keys mostly repeat or grow, so an answer is
// tried for a wider range, and kept. Borrows the comparison.
class KeyOutcomesCache {
 public:
  explicit KeyOutcomesCache(const StatisticsCondition* comparison) : comparison_(comparison) {}
  Outcomes Of(const Type& type, int128_t low, int128_t high);

 private:
  const StatisticsCondition* comparison_;
  std::optional<Type> type_;  // nullopt: nothing is known
  int128_t low_ = 0;
  int128_t high_ = 0;
  Outcomes outcomes_ = outcome::kAny;
};

// The keys at which the order of a comparison changes.
struct KeyThresholds {
  std::optional<int128_t> first_not_less;  // nullopt: there is none
  std::optional<int128_t> first_greater;

  ValueOrder OrderOf(int128_t key) const {
    if (first_greater.has_value() && key >= *first_greater) return ValueOrder::kGreater;
    return first_not_less.has_value() && key >= *first_not_less ? ValueOrder::kEqual
                                                                : ValueOrder::kLess;
  }
};
// nullopt: keys in [low, high] do not decide the comparison; their texts must be read.
std::optional<KeyThresholds> FindThresholds(const StatisticsCondition& comparison, const Type& type,
                                            int128_t low, int128_t high);

}  // namespace varve
