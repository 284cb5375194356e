// ctids: what names a row to clients of PostgreSQL, a block and a place in it. Here they number the
// rows that a transaction has shown.
#pragma once

#include <cstddef>
#include <cstdint>

namespace varve::sql {

// Blocks count from 0 and rows in them from 1, as PostgreSQL has them.
inline constexpr int64_t kRowsPerBlock = 1000;

constexpr int64_t CtidOfPlace(size_t place) {
  const auto number = static_cast<int64_t>(place);
  return (number / kRowsPerBlock) << 16 | (number % kRowsPerBlock + 1);
}

// Below 0 or above all places: the ctid names no row.
constexpr int64_t PlaceOfCtid(int64_t ctid) {
  const int64_t row = ctid & 0xFFFF;
  return row < 1 || row > kRowsPerBlock ? -1 : (ctid >> 16) * kRowsPerBlock + row - 1;
}

}  // namespace varve::sql
