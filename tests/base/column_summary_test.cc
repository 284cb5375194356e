// A frozen column remembers its total and whether it is constant: tested against a loop over rows.

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <memory>
#include <random>
#include <thread>
#include <vector>

#include "base/column_batch.h"
#include "tests/seed.h"

namespace varve {
namespace {

// Few distinct values, so that some columns are constant. A NULL keeps the value under it.
ColumnVector RandomColumn(std::mt19937_64* random) {
  constexpr std::array<int64_t, 5> kValues = {INT64_MAX, INT64_MIN, -1, 0, 7};
  const size_t first_value = (*random)() % kValues.size();
  const size_t distinct = 1 + (*random)() % 2;
  const size_t nulls_in_four = (*random)() % 5;
  ColumnVector column(PhysicalType::kInt64);
  for (size_t row = 0, rows = (*random)() % 70; row < rows; ++row) {
    column.AppendInt64(kValues[(first_value + (*random)() % distinct) % kValues.size()]);
    if ((*random)() % 4 < nulls_in_four) column.SetNull(row);
  }
  return column;
}

void ExpectTotal(const ColumnVector& column, size_t first, size_t rows) {
  ColumnVector::Total expected;
  for (size_t row = first; row < first + rows; ++row) {
    if (column.is_null(row)) continue;
    ++expected.count;
    expected.sum += column.int64s()[row];
  }
  const ColumnVector::Total total = column.TotalOf(first, rows);
  EXPECT_EQ(total.count, expected.count);
  EXPECT_TRUE(total.sum == expected.sum);
}

void ExpectSummary(const ColumnVector& column) {
  bool is_constant = true;
  for (size_t row = 1; row < column.size(); ++row) {
    is_constant &=
        column.int64s()[row] == column.int64s()[0] && column.is_null(row) == column.is_null(0);
  }
  EXPECT_EQ(column.IsConstant(), is_constant);
  ExpectTotal(column, 0, column.size());
  ExpectTotal(column, 0, column.size() / 2);
  ExpectTotal(column, column.size() / 3, column.size() / 2);
}

TEST(ColumnSummaryTest, EqualsALoopOverTheRowsFrozenOrNot) {
  std::mt19937_64 random(TestSeed());
  for (int round = 0; round < 1000; ++round) {
    const ColumnVector column = RandomColumn(&random);
    ExpectSummary(column);
    const auto frozen = ColumnVector::Freeze(column);
    ExpectSummary(*frozen);
    ExpectSummary(*frozen);
  }
}

TEST(ColumnSummaryTest, FollowsChangesOfACopy) {
  ColumnVector assigned(PhysicalType::kInt64);
  assigned.AppendInt64(5);
  const auto frozen = ColumnVector::Freeze(assigned);
  ExpectSummary(*frozen);
  ColumnVector copied = *frozen;
  assigned = *frozen;
  for (ColumnVector* column : {&copied, &assigned}) {
    ExpectSummary(*column);
    column->AppendInt64(6);
    ExpectSummary(*column);
    ExpectSummary(*ColumnVector::Freeze(*column));
  }
}

TEST(ColumnSummaryTest, IsSharedByConcurrentReaders) {
  std::mt19937_64 random(TestSeed());
  for (int round = 0; round < 50; ++round) {
    const auto frozen = ColumnVector::Freeze(RandomColumn(&random));
    std::thread other([&frozen] { ExpectSummary(*frozen); });
    ExpectSummary(*frozen);
    other.join();
  }
}

}  // namespace
}  // namespace varve
