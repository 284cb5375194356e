// The range cache, the iterator pool and the gaps, against plain reads of RocksDB.

#include "store/cached_reads.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "store/handle_gaps.h"
#include "store/iterator_pool.h"
#include "store/range_cache.h"
#include "store/store_format.h"
#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

constexpr int kKeys = 600;

std::string KeyAt(int number) {
  return StrCat("k", 1000 + number);
}

std::optional<std::string> EntryOf(const rocksdb::Iterator& it) {
  EXPECT_TRUE(it.status().ok());
  if (!it.Valid()) return std::nullopt;
  return StrCat(ToView(it.key()), "=", ToView(it.value()));
}

class CachedReadsTest : public testing::Test {
 protected:
  // Files and memtables, with overwritten keys, runs of tombstones and range tombstones.
  void SetUp() override {
    ASSERT_TRUE(RowStore::Create(dir_ / "catalog").ok());
    store_ = RowStore::Open(dir_ / "catalog", {}).value();
    std::mt19937 random(1);
    for (int round = 0; round < 4; ++round) {
      ASSERT_TRUE(store_->Flush().ok());
      rocksdb::WriteBatch batch;
      for (int i = 0; i < kKeys; ++i) {
        ASSERT_TRUE(
            batch.Put(live(), KeyAt(static_cast<int>(random() % kKeys)), StrCat(round, ".", i))
                .ok());
      }
      const int first = static_cast<int>(random() % kKeys);
      for (int i = first; i < first + 100; ++i) ASSERT_TRUE(batch.Delete(live(), KeyAt(i)).ok());
      ASSERT_TRUE(batch.DeleteRange(live(), KeyAt(round * 100), KeyAt(round * 100 + 20)).ok());
      ASSERT_TRUE(store_->Write(&batch, /*sync=*/false).ok());
    }
  }

  rocksdb::ColumnFamilyHandle* live() const { return store_->family(Family::kLive); }

  // Ranges mostly follow one another, as those of a commit do.
  void ExpectSameReads(const StoreSnapshot& pooled, const StoreSnapshot& plain, unsigned seed,
                       int rounds = 2000) {
    std::mt19937 random(seed);
    const auto below = [&](int limit) { return static_cast<int>(random() % limit); };
    for (int round = 0, end = 0; round < rounds; ++round) {
      const int first = below(4) == 0 ? below(kKeys + 20) : end;
      end = (first + 1 + below(below(8) == 0 ? 150 : 3)) % (kKeys + 200);
      if (end < first) continue;
      const std::string bounds[] = {KeyAt(first), KeyAt(end)};
      const rocksdb::Slice lower = bounds[0];
      const rocksdb::Slice upper = bounds[1];
      const auto ours = NewRangeIterator(pooled, Family::kLive, &lower, &upper);
      const auto theirs = NewStoreIterator(plain, Family::kLive, &lower, &upper);
      for (int step = 0, steps = 1 + below(8); step < steps; ++step) {
        const int move = step == 0 ? 0 : below(theirs->Valid() ? 24 : 4);
        const std::string target = KeyAt(first - 1 + below(end - first + 2));
        for (rocksdb::Iterator* const it : {ours.get(), theirs.get()}) Move(move, target, it);
        ASSERT_EQ(EntryOf(*ours), EntryOf(*theirs)) << "round " << round << ", move " << move;
      }
      rocksdb::PinnableSlice values[2];
      ASSERT_EQ(GetValue(pooled, Family::kLive, bounds[0], &values[0]).code(),
                store_->db().Get(plain.read_options(), live(), lower, &values[1]).code());
      ASSERT_EQ(ToView(values[0]), ToView(values[1]));
    }
  }

  static void Move(int move, const std::string& target, rocksdb::Iterator* it) {
    switch (move) {
      case 0: return it->SeekToFirst();
      case 1: return it->Seek(target);
      case 2: return it->SeekForPrev(target);
      case 3: return it->SeekToLast();
      case 4: return it->Prev();
      default: return it->Next();
    }
  }

  // Mostly a few puts and deletes; sometimes what the cache cannot follow.
  void WriteSomething(std::mt19937& random) {
    const auto any_key = [&] { return KeyAt(static_cast<int>(random() % (kKeys + 20))); };
    rocksdb::WriteBatch batch;
    for (size_t i = random() % 30; i > 0; --i) {
      const std::string value(random() % 40 == 0 ? RangeCache::kMostValueBytes + 1 : random() % 3,
                              static_cast<char>(random()));
      rocksdb::ColumnFamilyHandle* const family =
          random() % 5 == 0 ? store_->family(Family::kEnded) : live();
      ASSERT_TRUE((random() % 2 == 0 ? batch.Put(family, any_key(), value)
                                     : batch.Delete(family, any_key()))
                      .ok());
    }
    const size_t kind = random() % 60;
    if (kind == 0) ASSERT_TRUE(batch.DeleteRange(live(), KeyAt(200), KeyAt(230)).ok());
    if (kind == 1) ASSERT_TRUE(store_->Flush().ok());
    ASSERT_TRUE(kind == 2 ? store_->db().Write({}, &batch).ok()
                          : store_->Write(&batch, /*sync=*/false).ok());
  }

  RangeCache::Answer AskCache(std::string key, std::string* value) const {
    return store_->range_cache(Family::kLive)
        ->Find(TakeSnapshot(store_).sequence(), &key, key + "0", value);
  }

  TempDir dir_;
  std::shared_ptr<RowStore> store_;
};

TEST_F(CachedReadsTest, ThreadsReadWhatBoundedIteratorsRead) {
  const StoreSnapshot pooled = TakeSnapshot(store_);
  const StoreSnapshot plain = TakeSnapshot(store_);
  const std::shared_ptr<IteratorPool> pool = HoldIteratorPool(pooled);
  ASSERT_NE(pool, nullptr);
  rocksdb::WriteBatch later;
  ASSERT_TRUE(later.DeleteRange(live(), KeyAt(0), KeyAt(kKeys)).ok());
  ASSERT_TRUE(store_->Write(&later, /*sync=*/false).ok());
  ExpectSameReads(pooled, plain, 1);
  const std::jthread other([&] { ExpectSameReads(pooled, plain, 2); });
  ExpectSameReads(pooled, plain, 3);
}

TEST_F(CachedReadsTest, OldAndNewSnapshotsReadWhatRocksDbHasBetweenWrites) {
  std::mt19937 random(1);
  std::vector<StoreSnapshot> snapshots(4, TakeSnapshot(store_));
  for (int round = 0; round < 1000 && !HasFailure(); ++round) {
    WriteSomething(random);
    StoreSnapshot& latest = snapshots[random() % snapshots.size()];
    latest = TakeSnapshot(store_);
    if (random() % 4 > 0) ExpectSameReads(latest, latest, random(), /*rounds=*/20);
    const StoreSnapshot& earlier = snapshots[random() % snapshots.size()];
    ExpectSameReads(earlier, earlier, random(), /*rounds=*/20);
  }
}

TEST_F(CachedReadsTest, ThreadsReadWhatRocksDbHasDuringWrites) {
  const auto work = [&](unsigned seed) {
    std::mt19937 random(seed);
    for (int round = 0; round < 500; ++round) {
      WriteSomething(random);
      const StoreSnapshot rows = TakeSnapshot(store_);
      ExpectSameReads(rows, rows, random(), /*rounds=*/10);
    }
  };
  const std::jthread other(work, 1);
  work(2);
}

TEST_F(CachedReadsTest, TheCacheFollowsWritesAndForgetsAfterOneThatItMissed) {
  const rocksdb::Slice lower = "m";
  const rocksdb::Slice upper = "n";
  NewRangeIterator(TakeSnapshot(store_), Family::kLive, &lower, &upper)->SeekToFirst();
  rocksdb::WriteBatch batch;
  ASSERT_TRUE(batch.Put(live(), "m1", "written").ok());
  ASSERT_TRUE(store_->Write(&batch, /*sync=*/false).ok());
  std::string value;
  EXPECT_EQ(AskCache("m1", &value), RangeCache::Answer::kRow);
  EXPECT_EQ(value, "written");
  EXPECT_EQ(AskCache("m2", &value), RangeCache::Answer::kNoRow);

  ASSERT_TRUE(store_->db().Put({}, live(), "m2", "missed").ok());
  EXPECT_EQ(AskCache("m2", &value), RangeCache::Answer::kUnknown);
  ASSERT_TRUE(store_->Write(&batch, /*sync=*/false).ok());
  EXPECT_EQ(AskCache("m2", &value), RangeCache::Answer::kUnknown);
}

TEST(RangeCacheTest, AFullCacheTakesNoMoreUntilTheNextWrite) {
  RangeCache cache(/*family_id=*/1);
  const auto keeps = [&](int number) {
    std::string key = KeyAt(number);
    std::string value(RangeCache::kMostValueBytes, 'v');
    cache.Remember(/*at=*/0, key, key, value);
    return cache.Find(/*at=*/0, &key, "l", &value) == RangeCache::Answer::kRow;
  };
  constexpr int kFitting = RangeCache::kMostBytes / RangeCache::kMostValueBytes;
  for (int number = 0; number < kFitting; ++number) ASSERT_TRUE(keeps(number));
  EXPECT_FALSE(keeps(kFitting));
  cache.Apply(rocksdb::WriteBatch(), /*before=*/0, /*after=*/0);
  EXPECT_TRUE(keeps(kFitting));
}

TEST_F(CachedReadsTest, GapsAreThoseOfTheStoredKeys) {
  const RelationSchema& relation = *BuiltinRelationById(kTableStats);
  std::mt19937 random(1);
  std::set<std::string> stored;
  for (int round = 0; round < 60; ++round) {
    rocksdb::WriteBatch batch;
    const int first = static_cast<int>(random() % kKeys);
    for (int i = first; i < first + 90; ++i) {
      const std::string key = LiveKey(relation.id, KeyAt(i));
      const bool puts = round % 3 > 0 && random() % 2 == 0;
      ASSERT_TRUE((puts ? batch.Put(live(), key, "") : batch.Delete(live(), key)).ok());
      stored.erase(KeyAt(i));
      if (puts) stored.insert(KeyAt(i));
    }
    ASSERT_TRUE(store_->Write(&batch, /*sync=*/false).ok());
    const StoreSnapshot rows = TakeSnapshot(store_);
    const auto pool = round % 4 == 0 ? nullptr : HoldIteratorPool(rows);
    for (int commit = 0; commit < 20; ++commit) {
      HandleGaps gaps(rows);
      for (int lookup = 0; lookup < 16; ++lookup) {
        const std::string handle = KeyAt(static_cast<int>(random() % (kKeys + 100)));
        const std::string prefix = handle.substr(0, handle.size() - random() % 2);
        const auto next = stored.lower_bound(prefix);
        ASSERT_EQ(gaps.IsFree(relation, prefix).value(),
                  next == stored.end() || !next->starts_with(prefix));
      }
    }
  }
}

TEST_F(CachedReadsTest, APoolEndsWithItsLastHolder) {
  const StoreSnapshot rows = TakeSnapshot(store_);
  std::shared_ptr<IteratorPool> pool = HoldIteratorPool(rows);
  EXPECT_EQ(HoldIteratorPool(rows), pool);
  ExpectSameReads(rows, TakeSnapshot(store_), 1);
  const std::weak_ptr<IteratorPool> watched = std::exchange(pool, nullptr);
  EXPECT_TRUE(watched.expired());
}

}  // namespace
}  // namespace varve
