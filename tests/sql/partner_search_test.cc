#include "sql/joins/batch_evaluator.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <random>
#include <utility>
#include <vector>

namespace varve::sql {
namespace {

Selection PartnersOf(const std::vector<int64_t>& probes, const std::vector<int64_t>& keys) {
  JoinSource source;
  source.keys = {{.column = 0}};
  SourceRows rows;
  rows.SetColumns(std::array<size_t, 1>{0});
  rows.batch.Reset(std::array{PhysicalType::kInt64});
  std::ranges::copy(keys, rows.batch.mutable_column(0).GrowInt64s(keys.size()).begin());
  rows.batch.SetNumRows(keys.size());
  rows.BuildIndex(source.keys);

  ColumnVector column(PhysicalType::kInt64);
  std::ranges::copy(probes, column.GrowInt64s(probes.size()).begin());
  std::vector<SelectedValues> values(1);
  values.front().column = &column;
  values.front().SetRows(SelectAll(probes.size()));
  Selection partners(probes.size(), kNoPartner);
  PartnerSearch(source, rows, std::move(values)).FindFirst(partners);
  return partners;
}

// Sorted probes are merged with the index, and others are looked up.
TEST(PartnerSearch, FindsWhatALinearSearchFinds) {
  for (uint64_t seed = 0; seed < 400; ++seed) {
    std::mt19937_64 random(seed);
    const uint64_t probed_of_eight = random() % 9;
    const uint64_t present_of_eight = random() % 9;
    std::vector<int64_t> probes;
    std::vector<int64_t> keys;
    for (int64_t step = -50; step <= 50; ++step) {
      const int64_t key = step == -50 ? INT64_MIN : step == 50 ? INT64_MAX : step;
      if (random() % 8 < probed_of_eight)
        probes.insert(probes.end(), random() % 10 == 0 ? 3 : 1, key);
      if (random() % 8 < present_of_eight) keys.push_back(key);
    }
    if (seed % 2 == 0) std::ranges::shuffle(keys, random);
    if (seed % 5 == 0) std::ranges::shuffle(probes, random);
    Selection expected;
    for (const int64_t probe : probes) {
      const auto found = std::ranges::find(keys, probe);
      expected.push_back(found == keys.end() ? kNoPartner
                                             : static_cast<uint32_t>(found - keys.begin()));
    }
    EXPECT_EQ(PartnersOf(probes, keys), expected) << seed;
  }
}

}  // namespace
}  // namespace varve::sql
