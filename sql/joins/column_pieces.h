// A column that lies in several vectors, and a copy of its rows in any order.
//
// Each value is a cache miss, so all pieces are read in one loop, in which the misses overlap.
//
// Thread-safety: immutable. Ownership: borrows the vectors, which must not change.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "base/column_batch.h"

namespace varve::sql {

struct PieceRow {
  uint32_t piece = 0;
  uint32_t row = 0;
};

class ColumnPieces {
 public:
  // Requires: there is one; none is empty, and all have one type.
  explicit ColumnPieces(std::vector<const ColumnVector*> pieces);

  // Requires: `to` has their type, and the rows exist.
  void AppendRows(std::span<const PieceRow> rows, ColumnVector* to) const;

 private:
  // `array_of`: a member of ColumnVector that gives a span.
  template <typename ArrayOf, typename T>
  void Copy(ArrayOf array_of, std::span<const PieceRow> rows, std::span<T> to) const;
  void AppendBytes(std::span<const PieceRow> rows, ColumnVector* to) const;

  std::vector<const ColumnVector*> pieces_;
  bool has_null_ = false;
  bool has_value_ = false;
};

}  // namespace varve::sql
