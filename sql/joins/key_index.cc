#include "sql/joins/key_index.h"

#include <algorithm>
#include <cassert>
#include <numeric>

#include "sql/joins/radix_sort.h"

namespace varve::sql {

KeyIndex::KeyIndex(std::span<const ColumnVector* const> keys) {
  assert(!keys.empty());
  const ColumnVector& first = *keys.front();
  if (keys.size() == 1 && !first.HasNull() && std::ranges::is_sorted(first.int64s())) {
    sorted_column_ = first.int64s();
  } else {
    SortRows(keys);
  }
  const std::span<const int64_t> sorted = hashes();
  size_t most = 0;
  for (size_t i = 0; i < sorted.size(); ++i) {
    if (sorted[i] == sorted[i - most]) [[unlikely]]
      ++most;
  }
  most_partners_ = most;
}

void KeyIndex::SortRows(std::span<const ColumnVector* const> keys) {
  std::vector<int64_t> by_row(keys.front()->size());
  rows_.resize(by_row.size());
  std::iota(rows_.begin(), rows_.end(), 0);
  for (const ColumnVector* key : keys) {
    assert(key->int64s().size() == by_row.size());
    std::erase_if(rows_, [key](uint32_t row) { return key->is_null(row); });
    std::ranges::transform(by_row, key->int64s(), by_row.begin(), HashWithKey);
  }
  SortByIntegers(by_row, /*descending=*/false, rows_);
  hashes_.resize(rows_.size());
  std::ranges::transform(rows_, hashes_.begin(), [&](uint32_t row) { return by_row[row]; });
}

}  // namespace varve::sql
