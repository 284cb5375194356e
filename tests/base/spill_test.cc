#include "base/spill.h"

#include <gtest/gtest.h>

#include <numeric>
#include <thread>

#include "base/arena_allocator.h"

namespace varve {
namespace {

class SpillTest : public testing::Test {
 protected:
  void TearDown() override {
    ConfigureSpilling({});
    EXPECT_EQ(SpilledBytes(), 0);
  }

  // Returns how much of eight megabytes was spilled.
  static uint64_t FillAndCheck() {
    constexpr uint64_t kCount = 1 << 20;
    ArenaDeque<uint64_t> numbers(kCount);
    std::iota(numbers.begin(), numbers.end(), 1);
    EXPECT_EQ(std::reduce(numbers.begin(), numbers.end()), kCount * (kCount + 1) / 2);
    return SpilledBytes();
  }
};

TEST_F(SpillTest, OnlyBlocksBeyondTheBudgetSpill) {
  ConfigureSpilling({.directory = testing::TempDir(), .budget_bytes = 10'000});
  for (int round = 0; round < 2; ++round) {
    const SpillableBlock first(6'000);
    EXPECT_EQ(SpilledBytes(), 0);
    const SpillableBlock second(5'000);
    EXPECT_EQ(SpilledBytes(), 5'000);
  }
}

TEST_F(SpillTest, ContainersSpillSideBySide) {
  ConfigureSpilling({.directory = testing::TempDir(), .budget_bytes = 1 << 20});
  const std::jthread other(FillAndCheck);
  EXPECT_GT(FillAndCheck(), 4 << 20);
}

TEST_F(SpillTest, WithoutADirectoryNothingIsLost) {
  ConfigureSpilling({.directory = "", .budget_bytes = 0});
  EXPECT_EQ(FillAndCheck(), 0);
}

}  // namespace
}  // namespace varve
