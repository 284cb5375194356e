#include "store/handle_gaps.h"

#include "base/key_codec.h"
#include "base/status.h"
#include "store/cached_reads.h"
#include "store/range_cache.h"
#include "store/store_format.h"

namespace varve {

namespace {

// Otherwise each key that comes out of order walks through all that a bulk change has deleted.
constexpr uint64_t kMostTombstonesPerSeek = 32;
constexpr int kStepsBeforeGapSeek = 2;  // where new keys alternate with stored ones

// Whether an iterator that gave up among tombstones has passed every key with this prefix.
bool GaveUpBehind(rocksdb::Iterator* it, std::string_view prefix) {
  std::string stop;
  return it->GetProperty("rocksdb.iterator.internal-key", &stop).ok() && stop > prefix &&
         !stop.starts_with(prefix);
}

absl::StatusOr<bool> HasNoKeyWith(const StoreSnapshot& rows, Family family,
                                  std::string_view prefix) {
  const std::string upper = PrefixSuccessor(prefix);
  const rocksdb::Slice upper_slice(upper);
  const rocksdb::Slice lower_slice = ToSlice(prefix);
  const auto it = NewRangeIterator(rows, family, &lower_slice, &upper_slice);
  it->SeekToFirst();
  VARVE_RETURN_IF_ERROR(FromRocksDb(it->status(), "looking for free keys"));
  return !it->Valid();
}

}  // namespace

absl::StatusOr<bool> HandleGaps::HasNone(Family family, std::string_view key) {
  Gap& gap = gaps_[static_cast<size_t>(family)];
  if (!gap.from.empty() && key >= gap.from) {
    rocksdb::Iterator& it = *gap.it;
    const auto is_near = [&] {
      return it.Valid() && ToView(it.key()) < key &&
             ToView(it.key()).starts_with(key.substr(0, kRelationPrefixSize));
    };
    for (int step = 0; step < kStepsBeforeGapSeek && is_near(); ++step) {
      gap.from.assign(key);
      it.Next();
    }
    if (it.Valid() && key <= ToView(it.key())) {
      return !ToView(it.key()).starts_with(key);
    }
    if (!it.Valid() &&
        (it.status().ok() || (it.status().IsIncomplete() && GaveUpBehind(&it, key)))) {
      return true;
    }
  }
  if (const RangeCache* const cache = rows_.store->range_cache(family)) {
    std::string from(key);
    std::string value;
    const auto known = cache->Find(rows_.sequence(), &from, PrefixSuccessor(key), &value);
    if (known != RangeCache::Answer::kUnknown) return known == RangeCache::Answer::kNoRow;
  }
  return SeekGap(family, key);
}

absl::StatusOr<bool> HandleGaps::SeekGap(Family family, std::string_view key) {
  Gap& gap = gaps_[static_cast<size_t>(family)];
  if (gap.it == nullptr) {
    rocksdb::ReadOptions options = rows_.read_options();
    options.max_skippable_internal_keys = kMostTombstonesPerSeek;
    gap.it.reset(rows_.store->db().NewIterator(options, rows_.store->family(family)));
  }
  rocksdb::Iterator& it = *gap.it;
  gap.from.assign(key);
  it.Seek(ToSlice(key));
  if (it.status().IsIncomplete()) {
    return GaveUpBehind(&it, key) ? true : HasNoKeyWith(rows_, family, key);
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(it.status(), "looking for free keys"));
  // The next commit's keys mostly fall into the same gap.
  if (RangeCache* const cache = rows_.store->range_cache(family)) {
    const std::string end_of_relation = PrefixSuccessor(key.substr(0, kRelationPrefixSize));
    cache->Remember(rows_.sequence(), key, it.Valid() ? ToView(it.key()) : end_of_relation);
  }
  return !it.Valid() || !ToView(it.key()).starts_with(key);
}

absl::StatusOr<bool> HandleGaps::IsFree(const RelationSchema& relation, std::string_view handle) {
  const std::string key = LiveKey(relation.id, handle);
  VARVE_ASSIGN_OR_RETURN(const bool none_live, HasNone(Family::kLive, key));
  if (!none_live || relation.versioning != Versioning::kInterval) {
    return none_live;
  }
  return HasNone(Family::kEnded, key);
}

absl::StatusOr<bool> HandleGaps::IsIdFree(const RelationSchema& relation, int64_t id) {
  return HasNone(Family::kLive, IndexKey(relation.id, id));
}

}  // namespace varve
