#include "lake/pruning/key_order.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/strings.h"
#include "base/text.h"
#include "tests/base/random_values.h"
#include "tests/seed.h"
#include "tiers/statistics_keys.h"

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

// Like DuckDB 2.0, it takes a time that is not in ISO form for infinity.
ValueOrder OrderOfCheckedTime(const Datum& bound) {
  const std::string_view text = bound.bytes();
  const bool is_iso =
      text.find('-') == 4 && text.find_first_not_of("0123456789-+:. ") == std::string_view::npos;
  return is_iso && text < "2020" ? ValueOrder::kLess : ValueOrder::kGreater;
}

TEST(KeyThresholds, AgreeWithTheTextsOfAllYears) {
  constexpr int64_t kMicrosOfYear = 365LL * 86'400'000'000;
  const StatisticsCondition comparison{.kind = StatisticsCondition::Kind::kCompare,
                                       .op = Comparison::kLess,
                                       .order = OrderOfCheckedTime,
                                       .keeps_order = [](const Type&) { return true; }};
  RandomValues random(TestSeed());
  for (const auto& [kind, year] : {std::pair<TypeKind, int64_t>(TypeKind::kDate, 365),
                                   {TypeKind::kTimestamp, kMicrosOfYear},
                                   {TypeKind::kTimestampTz, kMicrosOfYear}}) {
    const Type type(kind);
    int decided = 0;
    for (int round = 0; round < 500; ++round) {
      const int64_t low = (static_cast<int64_t>(random.Below(12'000)) - 6'000) * year;
      const int64_t high = low + static_cast<int64_t>(random.Below(8'000)) * year;
      const std::optional<KeyThresholds> thresholds = FindThresholds(comparison, type, low, high);
      if (!thresholds.has_value()) continue;
      ++decided;
      for (const int64_t key : {low, (low + high) / 2, high}) {
        std::string text;
        AppendText(type, *ValueOfKey(type, key), &text);
        ASSERT_EQ(thresholds->OrderOf(key), OrderOfCheckedTime(Datum::Bytes(text))) << text;
      }
    }
    EXPECT_GT(decided, 100);
  }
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
