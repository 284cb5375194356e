// One cache, and one limit on write buffers, for all row stores of a process that has many.
//
// Thread-safety: free functions.
#pragma once

#include <rocksdb/cache.h>
#include <rocksdb/write_buffer_manager.h>

#include <cstdint>
#include <memory>

namespace varve {

struct SharedStoreMemory {
  std::shared_ptr<rocksdb::Cache> cache;  // in place of RowStoreOptions::block_cache_bytes
  std::shared_ptr<rocksdb::WriteBufferManager> write_buffers;

  // Both are null unless Share has been called.
  static SharedStoreMemory& OfProcess() {
    static auto& memory = *new SharedStoreMemory;
    return memory;
  }
  // Write buffers take their memory from the cache. Requires: no other thread runs yet.
  static void Share(uint64_t cache_bytes, uint64_t write_buffer_bytes) {
    const std::shared_ptr<rocksdb::Cache> cache = rocksdb::NewLRUCache(cache_bytes);
    OfProcess() = {
        .cache = cache,
        .write_buffers = std::make_shared<rocksdb::WriteBufferManager>(write_buffer_bytes, cache)};
  }
};

}  // namespace varve
