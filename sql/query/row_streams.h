// Rows that are made, put in order or cut off on their way from a scan to the client.
//
// Thread-safety and ownership: as BatchReader; a stream owns what it reads from.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/row.h"
#include "sql/tables/table.h"

namespace varve::sql {

// Makes column `to` of a batch that of another one: without a copy, where it may be shared.
void PassColumn(const ColumnBatch& rows, size_t from, ColumnBatch* batch, size_t to);

// One row, with a value for each type.
std::unique_ptr<BatchReader> ReadOneRow(std::vector<PhysicalType> types, Row row);
// No row of these types.
std::unique_ptr<BatchReader> ReadNothing(std::vector<PhysicalType> types);
// Batches that were made before.
std::unique_ptr<BatchReader> ReadBatches(std::vector<ColumnBatch> batches);

struct SortKey {
  size_t column = 0;
  bool descending = false;
  bool nulls_first = false;
};
// All rows in the order of the keys; equal ones stay as they came. Holds them in memory. The first
// `columns` of `types` are passed on; those behind them only the order needs.
std::unique_ptr<BatchReader> SortRows(std::unique_ptr<BatchReader> rows, std::vector<SortKey> keys,
                                      std::vector<PhysicalType> types, size_t columns);

// Leaves out the first `offset` rows, and those behind `limit` more.
std::unique_ptr<BatchReader> LimitRows(std::unique_ptr<BatchReader> rows, uint64_t offset,
                                       std::optional<uint64_t> limit);

}  // namespace varve::sql
