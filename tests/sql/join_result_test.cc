#include "sql/joins/join_result.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <random>

namespace varve::sql {
namespace {

TEST(SortByKey, OrdersIntegersAsAStableSortDoes) {
  for (const uint64_t varying : {0x3UL, 0xff00'0000UL, 0x3'8000'0001UL, 0xf0UL << 56, UINT64_MAX}) {
    std::mt19937_64 random(varying);
    ColumnVector keys(PhysicalType::kInt64);
    for (int i = 0; i < 5'000; ++i) keys.AppendInt64(static_cast<int64_t>(random() & varying));
    for (const bool descending : {false, true}) {
      Selection order = SelectAll(keys.size());
      std::ranges::shuffle(order, random);
      Selection expected = order;
      std::ranges::stable_sort(expected, {}, [&](uint32_t row) {
        return descending ? ~keys.int64s()[row] : keys.int64s()[row];
      });
      SortByKey({.descending = descending}, keys, &order);
      EXPECT_EQ(order, expected) << varying;
    }
  }
}

}  // namespace
}  // namespace varve::sql
