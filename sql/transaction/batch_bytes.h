// Roughly the memory that the rows of a batch take.
#pragma once

#include "base/column_batch.h"

namespace varve::sql {

inline size_t BytesOfBatch(const ColumnBatch& batch) {
  size_t bytes = 0;
  for (size_t i = 0; i < batch.num_columns(); ++i) {
    const ColumnVector& column = batch.column(i);
    bytes += column.heap_size() + column.size() * (FixedWidth(column.type()) + sizeof(size_t));
  }
  return bytes;
}

}  // namespace varve::sql
