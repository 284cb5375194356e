#include "base/id_set.h"

namespace varve {

void IdSet::Add(std::span<const int64_t> ids) {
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
  for (const uint32_t row : rows) {
    const int64_t id = ids[row];
    if (id >> kBitsOfBlock != number) {
      number = id >> kBitsOfBlock;
      block = &BlockOf(id);
    }
    rows[kept] = row;
    kept += ((*block)[WordOf(id)] & BitOf(id)) != 0 ? 1 : 0;
  }
  return kept;
}

}  // namespace varve
