// The rows of a join's source in the order of their keys' hashes, without those that have a NULL
// key. Rows with one hash keep their order.
//
// Thread-safety: const after construction. Ownership: may borrow the values of the key column.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/column_batch.h"

namespace varve::sql {

// A single key is its own hash, so a sorted key column is its own index.
inline int64_t HashWithKey(int64_t hash, int64_t key) {
  return static_cast<int64_t>(static_cast<uint64_t>(hash) * 0x9e37'79b9'7f4a'7c15 +
                              static_cast<uint64_t>(key));
}

class KeyIndex {
 public:
  static constexpr size_t kMostBytesPerRow = 28;  // while it is sorted

  KeyIndex() = default;
  // Requires: there is a key; all are integers, of one size.
  explicit KeyIndex(std::span<const ColumnVector* const> keys);

  bool empty() const { return hashes().empty(); }
  size_t size() const { return hashes().size(); }
  // Ascending.
  std::span<const int64_t> hashes() const { return rows_.empty() ? sorted_column_ : hashes_; }
  // Requires: `hash` points into hashes().
  uint32_t RowOf(const int64_t* hash) const {
    return rows_.empty() ? static_cast<uint32_t>(hash - sorted_column_.data())
                         : rows_[hash - hashes_.data()];
  }
  // The most rows with one hash.
  size_t most_partners() const { return most_partners_; }

 private:
  void SortRows(std::span<const ColumnVector* const> keys);

  std::span<const int64_t> sorted_column_;
  // Otherwise:
  std::vector<int64_t> hashes_;
  std::vector<uint32_t> rows_;
  size_t most_partners_ = 0;
};

}  // namespace varve::sql
