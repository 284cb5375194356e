#include "columnar/pack_cache.h"

#include <rocksdb/version.h>
#if ROCKSDB_MAJOR >= 8
#include <rocksdb/advanced_cache.h>
#endif

#include <cassert>
#include <string>
#include <utility>

#include "base/coding.h"

namespace varve {
namespace {

using SharedPack = std::shared_ptr<const ColumnVector>;

// Longer than the 16 bytes of a RocksDB block's key.
std::string CacheKey(const std::string& owner, const PackKey& key) {
  constexpr size_t kKeyBytes = 21;
  std::string bytes;
  bytes.reserve(owner.size() + kKeyBytes);
  bytes += owner;
  PutLittleEndian(&bytes, key.file_id);
  PutLittleEndian(&bytes, key.relation);
  PutLittleEndian(&bytes, key.column_id);
  PutLittleEndian(&bytes, key.pack);
  PutLittleEndian(&bytes, static_cast<uint8_t>(key.form));
  return bytes;
}

void DeletePack(void* value) {
  delete static_cast<SharedPack*>(value);
}

rocksdb::Status InsertPack(rocksdb::Cache* cache, const std::string& key, SharedPack* pack,
                           size_t charge) {
#if ROCKSDB_MAJOR >= 8
  // Never freed: a cache may outlive static objects.
  static const auto* const kHelper = new rocksdb::Cache::CacheItemHelper(
      rocksdb::CacheEntryRole::kMisc,
      [](void* value, rocksdb::MemoryAllocator*) { DeletePack(value); });
  return cache->Insert(key, pack, kHelper, charge);
#else
  return cache->Insert(key, pack, charge,
                       [](const rocksdb::Slice&, void* value) { DeletePack(value); });
#endif
}

}  // namespace

std::shared_ptr<const ColumnVector> PackCache::Lookup(const PackKey& key) const {
  rocksdb::Cache::Handle* handle = cache_->Lookup(CacheKey(owner_, key));
  if (handle == nullptr) {
    return nullptr;
  }
  SharedPack pack = *static_cast<const SharedPack*>(cache_->Value(handle));
  cache_->Release(handle);
  return pack;
}

void PackCache::InsertShare(const PackKey& key, std::shared_ptr<const ColumnVector> pack,
                            size_t keys) const {
  assert(keys > 0);
  const size_t charge = MemoryOf(*pack) / keys;
  auto owned = std::make_unique<SharedPack>(std::move(pack));
  // With a strict limit and no room the cache takes no ownership, and says so.
  if (InsertPack(cache_.get(), CacheKey(owner_, key), owned.get(), charge).ok()) {
    static_cast<void>(owned.release());
  }
}

size_t MemoryOf(const ColumnVector& column) {
  const size_t rows = column.size();
  const size_t values = column.type() == PhysicalType::kBytes
                            ? column.heap_size() + rows * sizeof(size_t)
                            : rows * static_cast<size_t>(FixedWidth(column.type()));
  return sizeof(ColumnVector) + rows + values;
}

}  // namespace varve
