#include "store/version_group.h"

#include <algorithm>
#include <utility>

#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "relations/handle.h"
#include "relations/payload_codec.h"
#include "store/version_cursor.h"

namespace varve {

void GroupVersion::SetPayload(std::string other) {
  std::swap(payload, other);
  if (stored && !stored_payload.has_value()) {
    stored_payload = std::move(other);
  }
}

std::string DescribeInterval(SnapshotId begin, SnapshotId end) {
  return end == kNoEnd ? StrCat("[", begin, ", …)") : StrCat("[", begin, ", ", end, ")");
}

std::string VersionGroup::HandleOf(const GroupVersion& version) const {
  std::string handle = handle_;
  AppendOrdinal(version.ordinal, &handle);
  return handle;
}

absl::StatusOr<Row> VersionGroup::RowOf(const GroupVersion& version) const {
  return DecodeRow(relation_, handle_, {.begin = version.begin, .end = version.end},
                   version.payload);
}

absl::Status VersionGroup::Error(absl::StatusCode code, std::string_view message) const {
  return absl::Status(
      code, StrCat(relation_->name, " ", HandleToText(*relation_, handle_), ": ", message));
}

absl::Status VersionGroup::Take(const StoredVersion& stored) {
  DecodedHandle decoded;
  VARVE_RETURN_IF_ERROR(DecodeHandle(*relation_, stored.handle, &decoded));
  versions_.push_back({.ordinal = decoded.ordinal,
                       .begin = stored.begin,
                       .end = stored.end,
                       .csn = stored.csn,
                       .payload = std::string(stored.payload),
                       .stored = true,
                       .stored_end = stored.end});
  return absl::OkStatus();
}

absl::Status VersionGroup::LoadLive(const StoreSnapshot& rows) {
  // A point look-up where the first row is all that is asked for: at most one version lies under
  // the handle, or it is the one that is overwritten.
  const bool first_only = relation_->versioning == Versioning::kUnversioned &&
                          !relation_->repeats && !accepts_overlaps_;
  if (!relation_->may_repeat() || first_only) {
    rocksdb::PinnableSlice value;
    const std::string key = LiveKey(relation_->id, handle_);
    const rocksdb::Status status = rows.store->db().Get(
        rows.read_options(), rows.store->family(Family::kLive), ToSlice(key), &value);
    if (status.ok()) {
      only_first_live_ = relation_->may_repeat();
      StoredVersion version;
      return ParseLive(key, ToView(value), &version) ? Take(version)
                                                     : MalformedPair(*relation_, key);
    }
    if (!status.IsNotFound()) {
      return FromRocksDb(status, StrCat("reading ", relation_->name));
    }
    if (!relation_->may_repeat()) {
      return absl::OkStatus();
    }
    // An import may have left equal keys, and the first of them may be gone.
  }
  return LoadAllLive(rows);
}

absl::Status VersionGroup::LoadAllLive(const StoreSnapshot& rows) {
  VersionCursor cursor(rows, relation_, VersionSet::kLive, handle_);
  VARVE_RETURN_IF_ERROR(cursor.Start());
  while (cursor.valid()) {
    const bool is_known = only_first_live_ && cursor.version().handle == handle_;
    VARVE_RETURN_IF_ERROR(is_known ? absl::OkStatus() : Take(cursor.version()));
    VARVE_RETURN_IF_ERROR(cursor.Next());
  }
  only_first_live_ = false;
  return absl::OkStatus();
}

// Intervals of one handle with one ordinal do not overlap, so their ends rise with their begins:
// from the newest backwards until one ends before `first_end`.
absl::Status VersionGroup::LoadEnded(const StoreSnapshot& rows, SnapshotId first_end) {
  const std::string lower = LiveKey(relation_->id, handle_);
  const std::string upper = PrefixSuccessor(lower);
  const rocksdb::Slice lower_slice(lower);
  const rocksdb::Slice upper_slice(upper);
  rocksdb::ReadOptions options = rows.read_options();
  options.iterate_lower_bound = &lower_slice;
  options.iterate_upper_bound = &upper_slice;
  const std::unique_ptr<rocksdb::Iterator> it(
      rows.store->db().NewIterator(options, rows.store->family(Family::kEnded)));
  it->SeekToLast();
  while (it->Valid()) {
    StoredVersion version;
    if (!ParseEnded(ToView(it->key()), ToView(it->value()), &version)) {
      return MalformedPair(*relation_, ToView(it->key()));
    }
    if (version.end < first_end) {
      // On to the handle's next lower ordinal.
      it->SeekForPrev(EndedKey(relation_->id, version.handle, 0));
      if (it->Valid() && it->key() == rocksdb::Slice(EndedKey(relation_->id, version.handle, 0))) {
        it->Prev();
      }
      continue;
    }
    if (version.end < ended_loaded_from_) {
      VARVE_RETURN_IF_ERROR(Take(version));
    }
    it->Prev();
  }
  return FromRocksDb(it->status(), StrCat("reading ", relation_->name));
}

absl::Status VersionGroup::Load(const StoreSnapshot& rows, SnapshotId from) {
  // A declared key has one version at most.
  const auto is_complete = [this] { return relation_->declared_key && !WasEmpty(); };
  if (!std::exchange(live_loaded_, true) && !is_complete()) {
    VARVE_RETURN_IF_ERROR(LoadLive(rows));
  } else if (only_first_live_ && accepts_overlaps_) {
    VARVE_RETURN_IF_ERROR(LoadAllLive(rows));
  }
  if (relation_->versioning != Versioning::kInterval) {
    return absl::OkStatus();
  }
  SnapshotId first_end = from;  // a version that begins and ends there is one of those named
  if (relation_->declared_key || relation_->unique_column.has_value()) {
    first_end = 0;
  }
  if (first_end < ended_loaded_from_) {
    VARVE_RETURN_IF_ERROR(is_complete() ? absl::OkStatus() : LoadEnded(rows, first_end));
    ended_loaded_from_ = first_end;
  }
  // What the store has comes in key order, then what is new in the order it came.
  std::stable_sort(versions_.begin(), versions_.end(),
                   [](const GroupVersion& a, const GroupVersion& b) {
                     if (a.stored != b.stored || !a.stored) {
                       return a.stored && !b.stored;
                     }
                     return std::pair(a.ordinal, a.begin) < std::pair(b.ordinal, b.begin);
                   });
  return absl::OkStatus();
}

GroupVersion* VersionGroup::Find(uint32_t ordinal, SnapshotId begin) {
  for (GroupVersion& version : versions_) {
    if (version.stored && version.ordinal == ordinal && version.begin == begin) {
      return &version;
    }
  }
  return nullptr;
}

void VersionGroup::TakeAsStored(Csn csn) {
  accepts_overlaps_ = false;  // of the next commit
  closes_gaps_ = false;
  overlaps_ = 0;
  std::erase_if(versions_, [](const GroupVersion& version) { return version.erased; });
  for (GroupVersion& version : versions_) {
    version.csn = version.changed ? csn : version.csn;
    version.stored = true;
    version.stored_end = version.end;
    version.stored_payload.reset();
    version.changed = false;
  }
}

void VersionGroup::Insert(SnapshotInterval interval, std::string payload) {
  versions_.push_back({.begin = interval.begin,
                       .end = interval.end,
                       .payload = std::move(payload),
                       .changed = true});
}

void VersionGroup::Put(std::string payload) {
  for (GroupVersion& version : versions_) {
    if (!version.erased) {
      // An overwrite that changes nothing writes nothing.
      if (version.payload != payload) {
        version.changed = true;
        version.SetPayload(std::move(payload));
      }
      return;
    }
  }
  Insert(SnapshotInterval{}, std::move(payload));
}

absl::Status VersionGroup::End(SnapshotId end) {
  GroupVersion* oldest = nullptr;
  for (GroupVersion& version : versions_) {
    if (!version.erased && version.end == kNoEnd &&
        (oldest == nullptr || version.begin < oldest->begin)) {
      oldest = &version;
    }
  }
  if (oldest == nullptr) {
    return Error(absl::StatusCode::kNotFound, "there is no live version to end");
  }
  if (relation_->versioning != Versioning::kInterval) {
    return Error(absl::StatusCode::kInvalidArgument, "rows of this relation have no end");
  }
  if (end <= oldest->begin) {
    return Error(absl::StatusCode::kInvalidArgument,
                 StrCat("the end ", end, " is not after the begin ", oldest->begin,
                        "; erase a version that was never visible"));
  }
  oldest->end = end;
  oldest->changed = true;
  return absl::OkStatus();
}

absl::Status VersionGroup::Erase(SnapshotId begin) {
  for (GroupVersion& version : versions_) {
    if (!version.erased && version.begin == begin) {
      version.erased = true;
      return absl::OkStatus();
    }
  }
  return Error(absl::StatusCode::kNotFound,
               StrCat("there is no version that begins at ", begin, " to erase"));
}

VersionGroup::Fit VersionGroup::FitOf(size_t index, uint32_t ordinal) const {
  const GroupVersion& mine = versions_[index];
  Fit fit = Fit::kFree;
  for (size_t i = 0; i < versions_.size(); ++i) {
    const GroupVersion& other = versions_[i];
    const bool placed = other.stored || i < index;
    if (i == index || !placed || other.erased || other.ordinal != ordinal) {
      continue;
    }
    if (IntervalsOverlap(mine.begin, mine.end, other.begin, other.end)) {
      return Fit::kOverlaps;
    }
    // One that no snapshot shows cannot lie within another either: look-ups go by the last begin.
    if (mine.begin < other.end && other.begin < mine.end) {
      if (!accepts_overlaps_ && !relation_->repeats) {
        return Fit::kOverlaps;
      }
      fit = Fit::kTaken;
    }
    // A begin names a version among those of its ordinal.
    fit = mine.begin == other.begin ? Fit::kTaken : fit;
  }
  return fit;
}

// Whether a version would meet one with an ordinal that stands there alone: its begin was taken, by
// one that no snapshot shows. Those that were kept beside others do not count.
bool VersionGroup::MeetsElsewhere(size_t index) const {
  const auto meets = [&](size_t a, size_t b) {
    const bool is_placed = versions_[b].stored || b < index;
    return a != b && is_placed && !versions_[b].erased && versions_[a].begin < versions_[b].end &&
           versions_[b].begin < versions_[a].end;
  };
  for (size_t i = 0; i < versions_.size(); ++i) {
    if (versions_[i].ordinal == 0 || !meets(index, i)) {
      continue;
    }
    bool is_alone = true;
    for (size_t other = 0; other < versions_.size() && is_alone; ++other) {
      is_alone = other == index || !meets(i, other);
    }
    if (is_alone) {
      return true;
    }
  }
  return false;
}

absl::Status VersionGroup::PlaceVersion(size_t index) {
  GroupVersion& version = versions_[index];
  version.ordinal = 0;
  Fit fit = FitOf(index, 0);
  if (!accepts_overlaps_ && !relation_->repeats && MeetsElsewhere(index)) {
    fit = Fit::kOverlaps;
  }
  if (fit == Fit::kOverlaps && !relation_->repeats) {
    if (!accepts_overlaps_) {
      return Error(absl::StatusCode::kAlreadyExists,
                   StrCat("version ", DescribeInterval(version.begin, version.end),
                          " overlaps one that is there; end or erase that one first"));
    }
    ++overlaps_;
  }
  while (fit != Fit::kFree) {
    if (++version.ordinal > kMaxOrdinal) {
      return Error(absl::StatusCode::kResourceExhausted, "too many rows with equal keys");
    }
    fit = FitOf(index, version.ordinal);
  }
  return absl::OkStatus();
}

// A stored version whose end was moved may now meet others of its ordinal: it becomes a new one,
// which gets a place of its own.
void VersionGroup::MoveGrown() {
  for (size_t i = 0; i < versions_.size(); ++i) {
    const GroupVersion& version = versions_[i];
    if (version.stored && !version.erased && version.end != version.stored_end &&
        FitOf(i, version.ordinal) != Fit::kFree) {
      GroupVersion moved = {
          .begin = version.begin, .end = version.end, .payload = version.payload, .changed = true};
      versions_[i].erased = true;
      versions_.push_back(std::move(moved));
    }
  }
}

// A stored version that was kept apart by an ordinal takes the first place once that is free.
void VersionGroup::MoveIntoGaps() {
  for (size_t i = 0; i < versions_.size(); ++i) {
    const GroupVersion& version = versions_[i];
    // Those that it could meet there have been read.
    const bool knows_others = relation_->versioning == Versioning::kInterval
                                  ? ended_loaded_from_ <= version.begin + 1
                                  : !only_first_live_;
    if (version.stored && !version.erased && version.ordinal != 0 && knows_others &&
        FitOf(i, 0) == Fit::kFree) {
      GroupVersion moved = {
          .begin = version.begin, .end = version.end, .payload = version.payload, .changed = true};
      versions_[i].erased = true;
      versions_.push_back(std::move(moved));
    }
  }
}

absl::Status VersionGroup::Settle(SnapshotId last_snapshot) {
  const auto remaining = std::count_if(versions_.begin(), versions_.end(),
                                       [](const GroupVersion& version) { return !version.erased; });
  if (relation_->declared_key && remaining > 1) {
    return Error(absl::StatusCode::kAlreadyExists, "duplicate key: the primary key exists already");
  }
  if (accepts_overlaps_) {
    MoveGrown();
    if (closes_gaps_ && !relation_->repeats) {
      MoveIntoGaps();
    }
  }
  for (size_t i = 0; i < versions_.size(); ++i) {
    GroupVersion& version = versions_[i];
    if (version.erased) {
      continue;
    }
    if (!version.stored) {
      VARVE_RETURN_IF_ERROR(PlaceVersion(i));
    }
    if (version.changed && ReachesBeyond(version.begin, version.end, last_snapshot)) {
      return Error(absl::StatusCode::kFailedPrecondition,
                   StrCat("version ", DescribeInterval(version.begin, version.end),
                          " reaches beyond the last snapshot ", last_snapshot,
                          "; add the snapshot in the same commit"));
    }
  }
  return absl::OkStatus();
}

bool VersionGroup::IsEmpty() const {
  return std::all_of(versions_.begin(), versions_.end(),
                     [](const GroupVersion& version) { return version.erased; });
}

bool VersionGroup::WasEmpty() const {
  return std::none_of(versions_.begin(), versions_.end(),
                      [](const GroupVersion& version) { return version.stored; });
}

}  // namespace varve
