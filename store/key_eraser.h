// Adds the deletion of keys to a batch: one range tombstone for a long run of neighbours, and a
// point tombstone for any other key.
//
// Thread-safety: one thread, while nobody writes to the store. Ownership: borrows the store and the
// batch.
#pragma once

#include <rocksdb/write_batch.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "store/row_store.h"

namespace varve {

class KeyEraser {
 public:
  // A range has at least so many keys: every read of the family pays a little for each range.
  static constexpr size_t kShortestRange = 1'000;

  KeyEraser(const RowStore* store, Family family, rocksdb::WriteBatch* batch)
      : store_(*store), family_(store->family(family)), batch_(*batch) {}

  // `follows_last`: it is the store's next key after the one of the last call.
  void Erase(std::string_view key, bool follows_last);
  // Adds what is held back. New keys must be put into the batch after this: a range may span them.
  void Finish();

 private:
  // Makes the held keys a part of the range, or deletes them one by one.
  void ReleaseHeld();
  void EndRange();

  const RowStore& store_;
  rocksdb::ColumnFamilyHandle* const family_;
  rocksdb::WriteBatch& batch_;
  std::string range_first_;  // empty: no range is open
  std::string range_end_;
  // The neighbours after the range. Strings beyond `num_held_` are kept for their buffers.
  std::vector<std::string> held_;
  size_t num_held_ = 0;
};

}  // namespace varve
