#include "sql/joins/join_result.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <random>
#include <utility>
#include <vector>

namespace varve::sql {
namespace {

TEST(SortByKey, OrdersIntegersAsAStableSortDoes) {
  for (const uint64_t varying : {0x3UL, 0x7ffUL, 0xfffUL, 0x3f'ffffUL, 0x40'0000UL, 0xff00'0000UL,
                                 0x3'8000'0001UL, 0xf0UL << 56, UINT64_MAX}) {
    std::mt19937_64 random(varying);
    ColumnVector keys(PhysicalType::kInt64);
    for (int i = 0; i < 5'000; ++i)
      keys.AppendInt64(static_cast<int64_t>((random() & varying) - 2));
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

// Each part has no NULL, only NULLs or some, and one value or several.
TEST(JoinResult, SortsPartsOfEveryShapeAsTheirRows) {
  JoinPlan plan;
  plan.order.resize(1);
  for (const Oid type : {kInt8Oid, kBoolOid, kTextOid}) plan.outputs.push_back({.type = {type}});
  JoinResult result(plan, {});
  ColumnVector keys(PhysicalType::kInt64);
  std::multimap<int64_t, std::vector<Datum>> expected;
  for (uint32_t shape = 0; shape < 6; ++shape) {
    std::mt19937 random(shape);
    ResultPart part{.joined = {.size = 1'000}};
    for (const JoinExpression& output : plan.outputs)
      part.computed.push_back(std::make_shared<ColumnVector>(PhysicalOf(output.type)));
    for (size_t row = 0; row < part.joined.size; ++row) {
      const auto key = static_cast<int64_t>(random() % 100);
      const bool is_usual = shape < 3 || row + 1 < part.joined.size;
      std::vector values = {Datum::Int64(key), Datum::Bool(is_usual),
                            Datum::Bytes(is_usual ? "a" : "")};
      if (random() % 2 < shape % 3) std::ranges::fill(values, Datum());
      for (size_t i = 0; i < values.size(); ++i) part.computed[i]->Append(values[i]);
      keys.AppendInt64(key);
      expected.emplace(key, values);
    }
    result.Add(std::move(part));
  }
  result.Sort({&keys, 1}, 0, SIZE_MAX);
  for (ColumnBatch batch; result.Next(&batch);) {
    for (size_t row = 0; row < batch.num_rows(); ++row) {
      ASSERT_FALSE(expected.empty());
      const std::vector<Datum> values = expected.extract(expected.begin()).mapped();
      for (size_t i = 0; i < values.size(); ++i) ASSERT_TRUE(batch.column(i).at(row) == values[i]);
    }
  }
  EXPECT_TRUE(expected.empty());
}

}  // namespace
}  // namespace varve::sql
