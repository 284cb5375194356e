// Prepares the row store for commits that delete many keys.
//
// Thread-safety: free functions, from any thread.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "store/row_store.h"

namespace varve {

// Whether a memtable has a key or a point tombstone in [first, end).
//
// A seek jumps over what a range tombstone covers in files. In the tombstone's own memtable it
// steps over every key, and max_skippable_internal_keys does not stop it.
bool HasKeysInMemtable(const RowStore& store, rocksdb::ColumnFamilyHandle* family,
                       std::string_view first, std::string_view end);

// Lets range tombstones delete the live keys with this prefix.
absl::Status FlushLiveKeys(RowStore* store, std::string_view prefix);

// While they are delayed, more flushed files pile up before a compaction starts.
absl::Status DelayStoreCompactions(const RowStore& store, bool are_delayed);

}  // namespace varve
