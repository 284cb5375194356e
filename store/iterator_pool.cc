#include "store/iterator_pool.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/debug_assert.h"
#include "base/mutex.h"
#include "store/snapshot_holder.h"

namespace varve {

class IteratorPool {
 public:
  // It has no bounds.
  struct Entry {
    std::unique_ptr<rocksdb::Iterator> it;
    std::optional<std::string> from;  // no key lies between this one and the iterator's
  };

  explicit IteratorPool(StoreSnapshot rows) : rows_(std::move(rows)) {}
  const StoreSnapshot& rows() const { return rows_; }

  Entry Take(Family family) {
    {
      const MutexLock lock(&mutex_);
      std::vector<Entry>& idle = idle_[static_cast<size_t>(family)];
      if (!idle.empty()) {
        Entry entry = std::move(idle.back());
        idle.pop_back();
        return entry;
      }
    }
    // The end of a range must not walk through all that a bulk change has deleted behind it.
    constexpr uint64_t kMostSkippedKeys = 64;
    rocksdb::ReadOptions options = rows_.read_options();
    options.max_skippable_internal_keys = kMostSkippedKeys;
    return {.it = std::unique_ptr<rocksdb::Iterator>(
                rows_.store->db().NewIterator(options, rows_.store->family(family)))};
  }

  void Return(Family family, Entry entry) {
    constexpr size_t kMostIdle = 4;
    const MutexLock lock(&mutex_);
    std::vector<Entry>& idle = idle_[static_cast<size_t>(family)];
    if (idle.size() < kMostIdle) idle.push_back(std::move(entry));
  }

 private:
  const StoreSnapshot rows_;
  Mutex mutex_;
  std::array<std::vector<Entry>, kNumFamilies> idle_ ABSL_GUARDED_BY(mutex_);
};

namespace {

std::unique_ptr<rocksdb::Iterator> NewBoundedIterator(const StoreSnapshot& rows, Family family,
                                                      const rocksdb::Slice* lower,
                                                      const rocksdb::Slice* upper) {
  rocksdb::ReadOptions options = rows.read_options();
  options.iterate_lower_bound = lower;
  options.iterate_upper_bound = upper;
  return std::unique_ptr<rocksdb::Iterator>(
      rows.store->db().NewIterator(options, rows.store->family(family)));
}

// Goes forward with an iterator of the pool. To go back, or after any error, it takes a bounded
// one.
class PooledIterator : public rocksdb::Iterator {
 public:
  PooledIterator(std::shared_ptr<IteratorPool> pool, Family family, const rocksdb::Slice* lower,
                 const rocksdb::Slice* upper)
      : pool_(std::move(pool)),
        family_(family),
        lower_(lower),
        upper_(upper),
        entry_(pool_->Take(family)) {}

  ~PooledIterator() override {
    if (!is_bounded_) pool_->Return(family_, std::move(entry_));
  }

  bool Valid() const override { return is_valid_; }
  rocksdb::Slice key() const override { return entry_.it->key(); }
  rocksdb::Slice value() const override { return entry_.it->value(); }
  rocksdb::Status status() const override { return entry_.it->status(); }

  void SeekToFirst() override { Seek(*lower_); }

  void Seek(const rocksdb::Slice& wanted) override {
    const std::string_view target = std::max(ToView(wanted), ToView(*lower_));
    const bool is_there = !is_bounded_ && entry_.from.has_value() && *entry_.from <= target &&
                          (!entry_.it->Valid() || target <= ToView(key()));
    if (!is_there) {
      entry_.from = target;
      entry_.it->Seek(*entry_.from);
      if (NeedsBounds()) Bounded().Seek(*entry_.from);
    }
    Settle();
  }

  void Next() override {
    VARVE_DEBUG_ASSERT(is_valid_);
    if (!is_bounded_) entry_.from->assign(ToView(key())).push_back('\0');
    entry_.it->Next();
    if (NeedsBounds()) Bounded().Seek(*entry_.from);
    Settle();
  }

  void SeekToLast() override {
    Bounded().SeekToLast();
    Settle();
  }

  void SeekForPrev(const rocksdb::Slice& target) override {
    const std::string copy = target.ToString();  // it may point into the pooled iterator
    Bounded().SeekForPrev(copy);
    Settle();
  }

  void Prev() override {
    VARVE_DEBUG_ASSERT(is_valid_);
    if (!is_bounded_) SeekForPrev(key());
    entry_.it->Prev();
    Settle();
  }

 private:
  bool NeedsBounds() const { return !is_bounded_ && !entry_.it->Valid() && !status().ok(); }

  rocksdb::Iterator& Bounded() {
    if (!std::exchange(is_bounded_, true)) {
      entry_.it = NewBoundedIterator(pool_->rows(), family_, lower_, upper_);
    }
    return *entry_.it;
  }

  // After RocksDB's iterator has moved.
  void Settle() { is_valid_ = entry_.it->Valid() && (is_bounded_ || key().compare(*upper_) < 0); }

  const std::shared_ptr<IteratorPool> pool_;
  const Family family_;
  const rocksdb::Slice* const lower_;
  const rocksdb::Slice* const upper_;
  IteratorPool::Entry entry_;
  bool is_bounded_ = false;
  bool is_valid_ = false;
};

std::shared_ptr<IteratorPool> FindPool(const StoreSnapshot& rows, bool creates) {
  const auto* const holder = std::get_deleter<SnapshotHolder>(rows.snapshot);
  if (holder == nullptr || holder->store != rows.store.get()) return nullptr;
  SnapshotHolder::PoolSlot& slot = *holder->slot;
  const MutexLock lock(&slot.mutex);
  std::shared_ptr<IteratorPool> pool = slot.pool.lock();
  if (pool == nullptr && creates) slot.pool = pool = std::make_shared<IteratorPool>(rows);
  return pool;
}

}  // namespace

std::shared_ptr<IteratorPool> HoldIteratorPool(const StoreSnapshot& rows) {
  return FindPool(rows, /*creates=*/true);
}

std::unique_ptr<rocksdb::Iterator> NewStoreIterator(const StoreSnapshot& rows, Family family,
                                                    const rocksdb::Slice* lower,
                                                    const rocksdb::Slice* upper) {
  assert(lower != nullptr && upper != nullptr);
  std::shared_ptr<IteratorPool> pool = FindPool(rows, /*creates=*/false);
  if (pool == nullptr) return NewBoundedIterator(rows, family, lower, upper);
  return std::make_unique<PooledIterator>(std::move(pool), family, lower, upper);
}

}  // namespace varve
