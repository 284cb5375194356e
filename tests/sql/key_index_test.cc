#include "sql/joins/key_index.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <vector>

namespace varve::sql {
namespace {

void ExpectIndexOf(const std::vector<const ColumnVector*>& keys) {
  std::map<int64_t, std::vector<uint32_t>> expected;
  size_t most = 0;
  for (uint32_t row = 0; row < keys.front()->size(); ++row) {
    if (std::ranges::any_of(keys, [row](const auto* key) { return key->is_null(row); })) continue;
    int64_t hash = 0;
    for (const ColumnVector* key : keys) hash = HashWithKey(hash, key->int64s()[row]);
    expected[hash].push_back(row);
    most = std::max(most, expected[hash].size());
  }
  const KeyIndex index(keys);
  std::map<int64_t, std::vector<uint32_t>> found;
  for (const int64_t& hash : index.hashes()) found[hash].push_back(index.RowOf(&hash));
  EXPECT_EQ(found, expected);
  EXPECT_TRUE(std::ranges::is_sorted(index.hashes()));
  EXPECT_EQ(index.most_partners(), most);
}

TEST(KeyIndex, GroupsRowsAsAMapDoes) {
  for (const int rows : {0, 1, 2, 255, 3'000}) {
    std::mt19937_64 random(rows);
    std::vector<ColumnVector> columns(5, ColumnVector(PhysicalType::kInt64));
    for (int64_t row = 0, ascending = -20; row < rows; ++row) {
      columns[0].AppendInt64(ascending += random() % 3 == 0 ? 1 : 0);
      columns[1].AppendInt64(static_cast<int64_t>(random() % 40) - 20);
      columns[2].AppendInt64(static_cast<int64_t>(random()));
      columns[3].Append(row == 0 ? Datum() : Datum::Int64(row));
      columns[4].AppendNull();
    }
    for (const ColumnVector& first : columns) {
      ExpectIndexOf({&first});
      for (const ColumnVector& second : columns) ExpectIndexOf({&first, &second});
    }
  }
}

}  // namespace
}  // namespace varve::sql
