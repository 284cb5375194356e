#include "sql/joins/column_pieces.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/base/random_values.h"
#include "tests/seed.h"

namespace varve::sql {
namespace {

// As often as not, all its values are NULL or none is.
ColumnVector RandomPiece(PhysicalType type, RandomValues* random) {
  const uint64_t shape = random->Below(4);
  ColumnVector piece(type);
  for (const size_t size = 1 + random->Below(20); piece.size() < size;) {
    const Datum value = shape == 0 ? Datum() : random->Next(type);
    if (shape != 1 || !value.is_null()) piece.Append(value);
  }
  return piece;
}

void ExpectAppendsRandomRows(PhysicalType type, RandomValues* random) {
  std::vector<ColumnVector> pieces(1 + random->Below(3), ColumnVector(type));
  std::vector<const ColumnVector*> borrowed;
  borrowed.reserve(pieces.size());
  for (ColumnVector& piece : pieces) borrowed.push_back(&(piece = RandomPiece(type, random)));
  ColumnVector copied = RandomPiece(type, random);
  ColumnVector expected = copied;
  std::vector<PieceRow> rows(random->Below(50));
  for (PieceRow& at : rows) {
    at.piece = static_cast<uint32_t>(random->Below(pieces.size()));
    at.row = static_cast<uint32_t>(random->Below(pieces[at.piece].size()));
    expected.Append(pieces[at.piece].at(at.row));
  }
  ColumnPieces(borrowed).AppendRows(rows, &copied);
  ASSERT_EQ(copied.size(), expected.size());
  for (size_t row = 0; row < expected.size(); ++row) ASSERT_EQ(copied.at(row), expected.at(row));
  EXPECT_EQ(copied.heap(), expected.heap());
}

TEST(ColumnPiecesTest, AppendsWhatACopyOfEachValueDoes) {
  RandomValues random(TestSeed());
  for (const PhysicalType type : kAllPhysicalTypes) {
    for (int round = 0; round < 300; ++round) ExpectAppendsRandomRows(type, &random);
  }
}

}  // namespace
}  // namespace varve::sql
