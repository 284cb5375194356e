#include "lake/pruning/key_order.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <optional>

#include "base/strings.h"
#include "tests/base/random_values.h"
#include "tests/seed.h"

namespace varve {
namespace {

// bound::smallint op constant
StatisticsCondition SmallintComparison(Comparison op, int64_t constant, int* evaluations) {
  const auto order = [=](const Datum& text) {
    ++*evaluations;
    const std::optional<int64_t> value = ParseNumber<int64_t>(text.bytes());
    if (!value.has_value() || *value < INT16_MIN || *value > INT16_MAX) return ValueOrder::kError;
    if (*value == constant) return ValueOrder::kEqual;
    return *value < constant ? ValueOrder::kLess : ValueOrder::kGreater;
  };
  return {.kind = StatisticsCondition::Kind::kCompare,
          .op = op,
          .order = order,
          .keeps_order = [](const Type& type) { return type.kind() != TypeKind::kDate; }};
}

TEST(KeyOutcomesCache, AnswersAsEachPackAloneDoes) {
  using enum Comparison;
  constexpr std::array kOperators = {kEqual,       kNotEqual, kLess,
                                     kLessOrEqual, kGreater,  kGreaterOrEqual};
  RandomValues random(TestSeed());
  const auto thousands = [&](uint64_t below) {
    return 1'000 * static_cast<int64_t>(random.Below(below));
  };
  int evaluations = 0;
  for (int round = 0; round < 500; ++round) {
    const StatisticsCondition comparison = SmallintComparison(
        kOperators[random.Below(kOperators.size())], thousands(60) - 30'000, &evaluations);
    KeyOutcomesCache cache(&comparison);
    int64_t low = -35'000;
    for (int pack = 0; pack < 100; ++pack) {
      low += random.OneIn(20) ? -thousands(10) : thousands(3);
      const int64_t high = low + thousands(3);
      const Type type(random.OneIn(30) ? TypeKind::kDate : TypeKind::kInt32);
      ASSERT_EQ(cache.Of(type, low, high), OutcomesOfKeys(comparison, type, low, high))
          << "round " << round << ", pack " << pack;
    }
  }
}

TEST(KeyOutcomesCache, GrowingKeysNeedFewEvaluations) {
  int evaluations = 0;
  const StatisticsCondition comparison =
      SmallintComparison(Comparison::kGreater, 30'000, &evaluations);
  KeyOutcomesCache cache(&comparison);
  for (int64_t low = 0; low < 30'000; low += 30)
    ASSERT_EQ(cache.Of(Type(TypeKind::kInt64), low, low + 29), outcome::kFalse);
  EXPECT_LT(evaluations, 150);
}

}  // namespace
}  // namespace varve
