#include "tiers/large_change.h"

#include <atomic>

namespace varve {
namespace {

constinit std::atomic<size_t> rows_of_large_change = 1'000;

}  // namespace

size_t RowsOfLargeChange() {
  return rows_of_large_change;
}

void SetRowsOfLargeChange(size_t rows) {
  rows_of_large_change = rows;
}

}  // namespace varve
