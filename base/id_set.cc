#include "base/id_set.h"

#include <algorithm>
#include <bit>

namespace varve {
namespace {

// Whether the first 64 rows follow each other, and so do their ids, from a multiple of 64 on.
bool HasWholeWord(std::span<const int64_t> ids, std::span<const uint32_t> rows) {
  if (rows.size() < 64 || rows[63] != rows[0] + 63) return false;
  const int64_t* const run = &ids[rows[0]];
  if ((run[0] & 63) != 0 || run[63] != (run[0] | 63)) return false;
  uint32_t other_rows = 0;
  int64_t other_ids = 0;
  for (uint32_t i = 0; i < 64; ++i) other_rows |= rows[i] ^ (rows[0] + i);
  for (int64_t i = 0; i < 64; ++i) other_ids |= run[i] ^ (run[0] + i);
  return other_rows == 0 && other_ids == 0;
}

}  // namespace

void IdSet::Add(std::span<const int64_t> ids) {
  if (blocks_.empty() && !ids.empty() && ids.front() < ids.back()) {
    const size_t spanned = (ids.back() >> kBitsOfBlock) - (ids.front() >> kBitsOfBlock) + 1;
    blocks_.reserve(std::min(spanned, ids.size() / 8));
  }
  for (size_t i = 0; i < ids.size();) {
    const int64_t number = ids[i] >> kBitsOfBlock;
    Block& block = blocks_[number];
    while (i < ids.size() && ids[i] >> kBitsOfBlock == number) {
      const int64_t first = ids[i];
      uint64_t word = 0;
      for (; i < ids.size() && (ids[i] | 63) == (first | 63); ++i) word |= BitOf(ids[i]);
      block[WordOf(first)] |= word;
    }
  }
}

const IdSet::Block& IdSet::BlockOf(int64_t id) const {
  static constexpr Block kEmpty{};
  const auto found = blocks_.find(id >> kBitsOfBlock);
  return found == blocks_.end() ? kEmpty : found->second;
}

bool IdSet::Contains(int64_t id) const {
  return (BlockOf(id)[WordOf(id)] & BitOf(id)) != 0;
}

size_t IdSet::Filter(std::span<const int64_t> ids, std::span<uint32_t> rows) const {
  size_t kept = 0;
  int64_t number = 0;
  const Block* block = &BlockOf(0);
  for (size_t i = 0; i < rows.size();) {
    const int64_t first = ids[rows[i]];
    if (first >> kBitsOfBlock != number) {
      number = first >> kBitsOfBlock;
      block = &BlockOf(first);
    }
    uint64_t word = (*block)[WordOf(first)];
    if (HasWholeWord(ids, rows.subspan(i))) {
      for (; word != 0; word &= word - 1) rows[kept++] = rows[i + std::countr_zero(word)];
      i += 64;
      continue;
    }
    for (; i < rows.size() && (ids[rows[i]] | 63) == (first | 63); ++i) {
      const uint32_t row = rows[kept] = rows[i];
      kept += (word & BitOf(ids[row])) != 0 ? 1 : 0;
    }
  }
  return kept;
}

}  // namespace varve
