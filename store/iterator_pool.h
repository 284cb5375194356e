// Lets the short reads of one snapshot share RocksDB's iterators.
//
// To make an iterator and to position it costs more than to read a row, and a commit reads dozens
// of neighbouring rows one by one, several times each. An idle iterator pins memtables and files,
// so a snapshot has a pool only while somebody holds one.
//
// Thread-safety: any thread; an iterator belongs to one. Ownership: a pool keeps its snapshot.
#pragma once

#include <memory>

#include "store/row_store.h"

namespace varve {

class IteratorPool;

// nullptr for the view of a ref, whose iterators copy their bounds.
std::shared_ptr<IteratorPool> HoldIteratorPool(const StoreSnapshot& rows);

// An iterator from `lower` to before `upper`, which must outlive it. Most readers want
// NewRangeIterator (cached_reads.h).
std::unique_ptr<rocksdb::Iterator> NewStoreIterator(const StoreSnapshot& rows, Family family,
                                                    const rocksdb::Slice* lower,
                                                    const rocksdb::Slice* upper);

}  // namespace varve
