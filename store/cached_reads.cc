#include "store/cached_reads.h"

#include <algorithm>
#include <cassert>
#include <string>

#include "base/debug_assert.h"
#include "store/iterator_pool.h"
#include "store/range_cache.h"

namespace varve {
namespace {

// A long scan would only crowd out the rows that are read again, such as a wide table's statistics.
constexpr int kMostCachedMoves = 1024;

// Goes forward through the cache, and takes an iterator of the store where that knows no more.
class CachedIterator : public rocksdb::Iterator {
 public:
  CachedIterator(const StoreSnapshot& rows, Family family, const rocksdb::Slice* lower,
                 const rocksdb::Slice* upper)
      : rows_(rows),
        cache_(*rows.store->range_cache(family)),
        family_(family),
        lower_(lower),
        upper_(upper) {}

  bool Valid() const override { return is_stored() ? stored_->Valid() : answer_ == Answer::kRow; }
  rocksdb::Slice key() const override { return is_stored() ? stored_->key() : key_; }
  rocksdb::Slice value() const override { return is_stored() ? stored_->value() : value_; }
  rocksdb::Status status() const override {
    return is_stored() ? stored_->status() : rocksdb::Status::OK();
  }

  void SeekToFirst() override { Seek(*lower_); }

  void Seek(const rocksdb::Slice& target) override {
    key_.assign(std::max(ToView(target), ToView(*lower_)));
    FindFromKey();
  }

  void Next() override {
    VARVE_DEBUG_ASSERT(Valid());
    if (!is_stored()) {
      key_.push_back('\0');
      return FindFromKey();
    }
    if (moves_ >= kMostCachedMoves) return stored_->Next();
    ++moves_;
    key_.assign(ToView(key())).push_back('\0');
    stored_->Next();
    RememberFromKey();
  }

  void SeekToLast() override { UseStore().SeekToLast(); }
  void SeekForPrev(const rocksdb::Slice& target) override { UseStore().SeekForPrev(target); }

  void Prev() override {
    VARVE_DEBUG_ASSERT(Valid());
    if (!is_stored()) UseStore().SeekForPrev(key_);
    stored_->Prev();
  }

 private:
  using Answer = RangeCache::Answer;

  bool is_stored() const { return answer_ == Answer::kUnknown; }

  rocksdb::Iterator& UseStore() {
    answer_ = Answer::kUnknown;
    if (stored_ == nullptr) stored_ = NewStoreIterator(rows_, family_, lower_, upper_);
    return *stored_;
  }

  void FindFromKey() {
    if (moves_ >= kMostCachedMoves) return UseStore().Seek(key_);
    ++moves_;
    answer_ = cache_.Find(rows_.sequence(), &key_, ToView(*upper_), &value_);
    if (!is_stored()) return;
    UseStore().Seek(key_);
    RememberFromKey();
  }

  void RememberFromKey() {
    if (stored_->Valid()) {
      cache_.Remember(rows_.sequence(), key_, ToView(key()), ToView(value()));
    } else if (stored_->status().ok()) {
      cache_.Remember(rows_.sequence(), key_, ToView(*upper_));
    }
  }

  const StoreSnapshot rows_;
  RangeCache& cache_;
  const Family family_;
  const rocksdb::Slice* const lower_;
  const rocksdb::Slice* const upper_;
  Answer answer_ = Answer::kNoRow;  // kUnknown: `stored_` has the position
  std::string key_;
  std::string value_;
  std::unique_ptr<rocksdb::Iterator> stored_;
  int moves_ = 0;
};

}  // namespace

std::unique_ptr<rocksdb::Iterator> NewRangeIterator(const StoreSnapshot& rows, Family family,
                                                    const rocksdb::Slice* lower,
                                                    const rocksdb::Slice* upper) {
  assert(lower != nullptr && upper != nullptr);
  if (rows.store->range_cache(family) == nullptr)
    return NewStoreIterator(rows, family, lower, upper);
  return std::make_unique<CachedIterator>(rows, family, lower, upper);
}

rocksdb::Status GetValue(const StoreSnapshot& rows, Family family, std::string_view key,
                         rocksdb::PinnableSlice* value) {
  value->Reset();
  const auto get = [&] {
    return rows.store->db().Get(rows.read_options(), rows.store->family(family), key, value);
  };
  RangeCache* const cache = rows.store->range_cache(family);
  if (cache == nullptr) return get();
  std::string from(key);
  const std::string next = from + '\0';
  switch (cache->Find(rows.sequence(), &from, next, value->GetSelf())) {
    case RangeCache::Answer::kRow: value->PinSelf(); return rocksdb::Status::OK();
    case RangeCache::Answer::kNoRow: return rocksdb::Status::NotFound();
    case RangeCache::Answer::kUnknown: break;
  }
  const rocksdb::Status status = get();
  if (status.ok()) cache->Remember(rows.sequence(), key, key, ToView(*value));
  if (status.IsNotFound()) cache->Remember(rows.sequence(), key, next);
  return status;
}

}  // namespace varve
