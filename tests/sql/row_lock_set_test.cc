#include "sql/locks/row_lock_set.h"

#include <gtest/gtest.h>

#include <array>
#include <random>

#include "tests/seed.h"

namespace varve::sql {
namespace {

TEST(RowLockSetTest, HoldsWhatAnArrayOfModesHolds) {
  std::mt19937_64 random(TestSeed());
  std::array<LockModes, 3 * RowLockSet::kRowsPerBitmap> expected{};
  RowLockSet rows;
  for (int step = 0; step < 2'000; ++step) {
    const uint64_t changed = random() % expected.size();
    expected[changed] = random() % 4;
    rows.Set(changed, expected[changed]);
    for (uint64_t row = 0; row < expected.size(); ++row) {
      ASSERT_EQ(rows.ModesOf(row), expected[row]);
    }
  }
  EXPECT_FALSE(rows.empty());
  for (uint64_t row = 0; row < expected.size(); ++row) rows.Set(row, 0);
  EXPECT_TRUE(rows.empty());
}

}  // namespace
}  // namespace varve::sql
