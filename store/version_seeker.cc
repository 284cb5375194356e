#include "store/version_seeker.h"

#include "base/coding.h"
#include "base/status.h"
#include "store/cached_reads.h"

namespace varve {
namespace {

constexpr size_t kPointReadsFirst = 64;
// Each commit to a table overwrites these rows, so the cache has them, and an iterator would have
// to pass their old values.
constexpr size_t kPointReadsOfColumnStats = 1024;
constexpr size_t kStepsPerSeek = 16;  // these cost about the same
// A miss must not walk through all that a bulk change has deleted.
constexpr uint64_t kMostTombstonesSkipped = 32;

}  // namespace

bool VersionSeeker::Advance(Family family, RelationId relation, Lane* lane) {
  if (lane->it == nullptr) {
    const size_t most = relation == kTableColumnStats ? kPointReadsOfColumnStats : kPointReadsFirst;
    if (++lane->lookups <= most) return false;
    rocksdb::ReadOptions options = rows_.read_options();
    options.max_skippable_internal_keys = kMostTombstonesSkipped;
    options.fill_cache = order_ == Order::kAny;
    lane->it.reset(rows_.store->db().NewIterator(options, rows_.store->family(family)));
  }
  rocksdb::Iterator& it = *lane->it;
  const bool is_ahead = key_ >= lane->from;
  lane->from = key_;
  for (size_t step = 0; is_ahead && step < kStepsPerSeek && it.Valid(); ++step) {
    if (ToView(it.key()) >= key_) return true;
    it.Next();
    if (lane->steps.has_value()) ++*lane->steps;
  }
  lane->steps.reset();
  it.Seek(key_);
  return it.status().ok();
}

absl::StatusOr<std::optional<std::string_view>> VersionSeeker::Lookup(Family family,
                                                                      RelationId relation) {
  Lane& lane = family == Family::kLive ? live_ : ended_;
  lane.has_answered = Advance(family, relation, &lane);
  if (lane.has_answered) {
    if (!lane.it->Valid() || ToView(lane.it->key()) != key_) return std::nullopt;
    return ToView(lane.it->value());
  }
  rocksdb::PinnableSlice value(&value_);
  const rocksdb::Status status = GetValue(rows_, family, key_, &value);
  if (status.IsNotFound()) return std::nullopt;
  VARVE_RETURN_IF_ERROR(FromRocksDb(status, "reading a row"));
  if (value.IsPinned()) value_.assign(value.data(), value.size());
  return value_;
}

absl::StatusOr<const StoredVersion*> VersionSeeker::Find(const RelationSchema& relation,
                                                         std::string_view handle,
                                                         SnapshotId begin) {
  for (const bool is_live : {last_was_live_, !last_was_live_}) {
    if (!is_live && relation.versioning != Versioning::kInterval) continue;
    auto found = FindIn(is_live ? Family::kLive : Family::kEnded, relation, handle, begin);
    if (!found.ok() || *found != nullptr) return found;
  }
  return nullptr;
}

absl::StatusOr<const StoredVersion*> VersionSeeker::FindIn(Family family,
                                                           const RelationSchema& relation,
                                                           std::string_view handle,
                                                           SnapshotId begin) {
  const bool is_live = family == Family::kLive;
  key_.clear();
  AppendRelationPrefix(relation.id, &key_);
  key_.append(handle);
  if (!is_live) PutBigEndian(&key_, begin);
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string_view> value, Lookup(family, relation.id));
  if (!value.has_value()) return nullptr;
  if (!(is_live ? ParseLive : ParseEnded)(key_, *value, &version_)) {
    return MalformedPair(relation, key_);
  }
  if (relation.begin_column.has_value() && version_.begin != begin) return nullptr;
  Lane& lane = is_live ? live_ : ended_;
  follows_last_ = lane.steps == 1;
  lane.steps = lane.has_answered ? std::optional<size_t>(0) : std::nullopt;
  last_was_live_ = is_live;
  return &version_;
}

absl::StatusOr<std::optional<std::string_view>> VersionSeeker::HandleOfId(RelationId relation,
                                                                          int64_t id) {
  key_ = IndexKey(relation, id);
  return Lookup(Family::kLive, relation);
}

}  // namespace varve
