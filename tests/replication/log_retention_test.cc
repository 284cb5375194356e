#include "replication/log_retention.h"
#include "absl/time/clock.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace varve {
namespace {

using ::testing::ElementsAre;

TEST(LogRetention, WithoutAPeriodOnlyTheNewestBasesStay) {
  const std::vector<absl::Time> times(4, absl::Now());
  EXPECT_THAT(ChooseRetainedBases(times, absl::UnixEpoch(), {.period = absl::ZeroDuration()}),
              ElementsAre(false, false, true, true));
}

TEST(LogRetention, FewBasesCoverTheWholePeriodAtAnyTime) {
  constexpr absl::Duration kStep = absl::Minutes(17);
  const absl::Duration part = kDefaultLogRetention / kBasesPerRetention;
  const absl::Time start = absl::FromUnixSeconds(1'800'000'000);
  std::vector<absl::Time> bases;
  for (absl::Time now = start; now < start + 3 * kDefaultLogRetention; now += kStep) {
    bases.push_back(now);
    const std::vector<bool> stays =
        ChooseRetainedBases(bases, now, {.period = kDefaultLogRetention});
    std::vector<absl::Time> retained;
    for (size_t i = 0; i < bases.size(); ++i) {
      if (stays[i]) retained.push_back(bases[i]);
    }
    bases = retained;
    ASSERT_LE(bases.size(), kBasesPerRetention + 4);
    ASSERT_LE(bases.front(), std::max(start, now - kDefaultLogRetention));
    ASSERT_GE(bases.front(), now - kDefaultLogRetention - part - kStep);
    for (size_t i = 1; i < bases.size(); ++i) ASSERT_LE(bases[i] - bases[i - 1], part + kStep);
  }
}

}  // namespace
}  // namespace varve
