// A set of integers, as bitmaps of the blocks that have any. It is fastest where the ids that are
// added or asked for lie close to each other, as those of a table's files do.
//
// Thread-safety: a value type; const methods from any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "absl/container/flat_hash_map.h"

namespace varve {

class IdSet {
 public:
  IdSet() = default;
  explicit IdSet(std::span<const int64_t> ids) { Add(ids); }

  bool empty() const { return blocks_.empty(); }
  void Add(std::span<const int64_t> ids);
  bool Contains(int64_t id) const;
  // Moves the rows whose `ids[row]` it contains to the front, and returns their number.
  size_t Filter(std::span<const int64_t> ids, std::span<uint32_t> rows) const;
  // The same for all rows of `ids`. Requires: `rows` has room for them.
  size_t Find(std::span<const int64_t> ids, std::span<uint32_t> rows) const;

 private:
  static constexpr int kBitsOfBlock = 9;
  using Block = std::array<uint64_t, (1 << kBitsOfBlock) / 64>;

  static size_t WordOf(int64_t id) { return static_cast<uint64_t>(id) / 64 % Block().size(); }
  static uint64_t BitOf(int64_t id) { return uint64_t{1} << (id & 63); }
  const Block& BlockOf(int64_t id) const;
  template <typename RowAt>
  size_t FindAmong(std::span<const int64_t> ids, RowAt row_at, std::span<uint32_t> found) const;

  absl::flat_hash_map<int64_t, Block> blocks_;
};

}  // namespace varve
