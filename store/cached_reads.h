// Reads of a snapshot that ask its store's RangeCache first, and tell it what RocksDB has answered.
//
// Thread-safety: any thread; an iterator belongs to one. Ownership: an iterator keeps its snapshot.
#pragma once

#include <memory>
#include <string_view>

#include "store/row_store.h"

namespace varve {

// An iterator from `lower` to before `upper`, which must outlive it.
std::unique_ptr<rocksdb::Iterator> NewRangeIterator(const StoreSnapshot& rows, Family family,
                                                    const rocksdb::Slice* lower,
                                                    const rocksdb::Slice* upper);

// As DB::Get.
rocksdb::Status GetValue(const StoreSnapshot& rows, Family family, std::string_view key,
                         rocksdb::PinnableSlice* value);

}  // namespace varve
