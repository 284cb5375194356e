#include "base/id_set.h"

#include <algorithm>
#include <bit>
#include <cassert>

namespace varve {
namespace {

constexpr auto kSameRow = [](size_t place) { return static_cast<uint32_t>(place); };

// Whether 64 rows from `place` on follow each other, and so do their ids, from a multiple of 64 on.
template <typename RowAt>
bool HasWholeWord(std::span<const int64_t> ids, RowAt row_at, size_t place) {
  const uint32_t first = row_at(place);
  if (row_at(place + 63) != first + 63) return false;
  const int64_t* const run = &ids[first];
  if ((run[0] & 63) != 0 || run[63] != (run[0] | 63)) return false;
  uint32_t other_rows = 0;
  int64_t other_ids = 0;
  for (uint32_t i = 0; i < 64; ++i) other_rows |= row_at(place + i) ^ (first + i);
  for (int64_t i = 0; i < 64; ++i) other_ids |= run[i] ^ (run[0] + i);
  return other_rows == 0 && other_ids == 0;
}

// One word's ids in the next page, before which the processor's own prefetching stops.
void PrefetchAhead(std::span<const int64_t> ids) {
  constexpr size_t kIdsPerPage = 512;
  constexpr size_t kIdsPerCacheLine = 8;
  if (ids.size() < kIdsPerPage + 64) return;
  for (size_t i = 0; i < 64; i += kIdsPerCacheLine) __builtin_prefetch(&ids[kIdsPerPage + i]);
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
      if (i + 64 <= ids.size() && HasWholeWord(ids, kSameRow, i)) {
        PrefetchAhead(ids.subspan(i));
        word = ~word;
        i += 64;
      }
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

template <typename RowAt>
size_t IdSet::FindAmong(std::span<const int64_t> ids, RowAt row_at,
                        std::span<uint32_t> found) const {
  size_t kept = 0;
  int64_t number = 0;
  const Block* block = &BlockOf(0);
  for (size_t i = 0; i < found.size();) {
    const int64_t first = ids[row_at(i)];
    if (first >> kBitsOfBlock != number) {
      number = first >> kBitsOfBlock;
      block = &BlockOf(first);
    }
    uint64_t word = (*block)[WordOf(first)];
    if (i + 64 <= found.size() && HasWholeWord(ids, row_at, i)) {
      PrefetchAhead(ids.subspan(row_at(i)));
      for (; word != 0; word &= word - 1) found[kept++] = row_at(i + std::countr_zero(word));
      i += 64;
      continue;
    }
    for (; i < found.size() && (ids[row_at(i)] | 63) == (first | 63); ++i) {
      const uint32_t row = found[kept] = row_at(i);
      kept += (word & BitOf(ids[row])) != 0 ? 1 : 0;
    }
  }
  return kept;
}

size_t IdSet::Filter(std::span<const int64_t> ids, std::span<uint32_t> rows) const {
  return FindAmong(
      ids, [rows](size_t i) { return rows[i]; }, rows);
}

size_t IdSet::Find(std::span<const int64_t> ids, std::span<uint32_t> rows) const {
  assert(rows.size() >= ids.size());
  return FindAmong(ids, kSameRow, rows.first(ids.size()));
}

}  // namespace varve
