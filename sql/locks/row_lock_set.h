// The rows of one table that one owner has locked, with their modes. Rows whose fingerprints differ
// only in the lowest bits share a bitmap, so a run of neighbours costs about half a byte a row.
//
// Thread-safety: as a standard container.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sql/locks/lock_modes.h"

namespace varve::sql {

class RowLockSet {
 public:
  static constexpr uint64_t kRowsPerBitmap = 64;

  bool empty() const;
  LockModes ModesOf(uint64_t row) const;
  // 0 unlocks the row.
  void Set(uint64_t row, LockModes modes);

 private:
  // The rows with exactly these modes. No bitmap is empty.
  struct Group {
    LockModes modes = 0;
    absl::flat_hash_map<uint64_t, uint64_t> bitmaps;
  };
  std::vector<Group> groups_;
};

}  // namespace varve::sql
