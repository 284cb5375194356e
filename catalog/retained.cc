#include "catalog/retained.h"

#include <rocksdb/iterator.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/read_view.h"
#include "catalog/ref_state.h"
#include "store/store_format.h"
#include "store/version_cursor.h"

namespace varve {
namespace {

constexpr SnapshotId kSnapshotsWorthScanning = 8'192;

// From the columnar files, where the state has them.
absl::StatusOr<RetainedSnapshots> ScanSnapshotIds(const CatalogState& state) {
  const ReadView view(WithMemory(state, state.memory), state.last_snapshot);
  VARVE_ASSIGN_OR_RETURN(
      const std::unique_ptr<RowScan> scan,
      view.Scan(state.directory->FindById(kSnapshot), {.columns = std::vector<size_t>()}));
  RetainedSnapshots ids;
  for (ScanBatch batch;;) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, scan->Next(&batch));
    if (!has_rows) return ids;
    for (auto id = batch.begins.begin(); id != batch.begins.end();) {
      SnapshotInterval run = {*id, *id};
      for (; id != batch.begins.end() && *id == run.end; ++id) ++run.end;
      ids.Add(run);
    }
  }
}

// A tag never changes, so the leases that it has inherited do not end.
absl::Time LeaseClock(const CatalogState& state, absl::Time now) {
  return state.ref != nullptr && state.ref->is_tag ? state.ref->created : now;
}

bool Holds(const Pin& pin, SnapshotId snapshot, absl::Time now) {
  return pin.snapshot == snapshot && !IsExpired(pin, now);
}

std::string SnapshotKey(SnapshotId snapshot) {
  std::string handle;
  AppendIntHandle(static_cast<int64_t>(std::min(snapshot, kMaxSnapshotId)), &handle);
  return LiveKey(kSnapshot, handle);
}

// Walks the rows of ducklake_snapshot from one to its neighbours.
class SnapshotIterator {
 public:
  explicit SnapshotIterator(const CatalogState& state)
      : lower_(RelationPrefix(kSnapshot)),
        upper_(RelationPrefix(kSnapshot + 1)),
        lower_slice_(lower_),
        upper_slice_(upper_) {
    rocksdb::ReadOptions options = state.read_options();
    options.iterate_lower_bound = &lower_slice_;
    options.iterate_upper_bound = &upper_slice_;
    it_.reset(state.store->db().NewIterator(options, state.store->family(Family::kLive)));
  }
  SnapshotIterator(const SnapshotIterator&) = delete;
  SnapshotIterator& operator=(const SnapshotIterator&) = delete;

  absl::StatusOr<std::optional<SnapshotId>> AtOrBelow(SnapshotId snapshot) {
    it_->SeekForPrev(SnapshotKey(snapshot));
    return Here();
  }
  absl::StatusOr<std::optional<SnapshotId>> AtOrAbove(SnapshotId snapshot) {
    it_->Seek(SnapshotKey(snapshot));
    return Here();
  }

 private:
  absl::StatusOr<std::optional<SnapshotId>> Here() const {
    if (!it_->Valid()) {
      VARVE_RETURN_IF_ERROR(FromRocksDb(it_->status(), "reading ducklake_snapshot"));
      return std::nullopt;
    }
    StoredVersion version;
    if (!ParseLive(ToView(it_->key()), ToView(it_->value()), &version)) {
      return MalformedPair(*BuiltinRelationById(kSnapshot), ToView(it_->key()));
    }
    return version.begin;
  }

  std::string lower_;
  std::string upper_;
  rocksdb::Slice lower_slice_;
  rocksdb::Slice upper_slice_;
  std::unique_ptr<rocksdb::Iterator> it_;
};

}  // namespace

std::string_view HolderOf(const PinSet& pins, SnapshotId snapshot, absl::Time now) {
  for (const auto& [name, pin] : pins) {
    if (Holds(pin, snapshot, now)) {
      return name;
    }
  }
  return {};
}

std::string_view HolderOf(const CatalogState& state, SnapshotId snapshot, absl::Time now) {
  const std::string_view holder = HolderOf(*state.pins, snapshot, now);
  // Later than the last are the snapshots that a tag of the past gives up.
  if (!holder.empty() || snapshot < state.retain_from || snapshot > state.last_snapshot) {
    return holder;
  }
  for (const auto& [name, pin] : *state.pins) {
    if (pin.expires.has_value() && !IsExpired(pin, now) && pin.snapshot < snapshot) return name;
  }
  return {};
}

bool IsRetained(const CatalogState& state, SnapshotId snapshot, absl::Time now) {
  now = LeaseClock(state, now);
  const SnapshotId head = HeadSnapshotOf(state);
  if (snapshot > head && snapshot <= state.last_snapshot) {
    return false;  // later than the one that a tag shows
  }
  return snapshot >= state.retain_from || snapshot == head ||
         std::any_of(state.pins->begin(), state.pins->end(),
                     [&](const auto& named) { return Holds(named.second, snapshot, now); });
}

absl::StatusOr<bool> SnapshotExists(const CatalogState& state, SnapshotId snapshot) {
  if (snapshot > state.last_snapshot) {
    return false;
  }
  rocksdb::PinnableSlice value;
  const rocksdb::Status status =
      state.store->db().Get(state.read_options(), state.store->family(Family::kLive),
                            ToSlice(SnapshotKey(snapshot)), &value);
  if (status.IsNotFound()) {
    return false;
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(status, "reading ducklake_snapshot"));
  return true;
}

absl::StatusOr<RetainedSnapshots> FindRetained(const CatalogState& state,
                                               std::span<const SnapshotId> held, absl::Time now,
                                               std::optional<SnapshotId> floor) {
  if (state.draft_reach.has_value()) {
    return RetainedSnapshots::All();  // what its rows belong to is not there yet
  }
  VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots existing, ReadSnapshotIds(state));
  return RetainedAmong(existing, state, held, now, floor.value_or(state.retain_from));
}

absl::StatusOr<RetainedSnapshots> ReadSnapshotIds(const CatalogState& state) {
  if (state.last_snapshot >= kSnapshotsWorthScanning) return ScanSnapshotIds(state);
  std::vector<SnapshotId> ids;
  VersionCursor cursor(state, state.directory->FindById(kSnapshot), VersionSet::kLive, "");
  VARVE_RETURN_IF_ERROR(cursor.Start());
  while (cursor.valid()) {
    ids.push_back(cursor.version().begin);
    VARVE_RETURN_IF_ERROR(cursor.Next());
  }
  return RetainedSnapshots(std::move(ids));
}

// retained := retain_from <= id or a pin or lease holds it
RetainedSnapshots RetainedAmong(const RetainedSnapshots& existing, const CatalogState& state,
                                std::span<const SnapshotId> held, absl::Time now,
                                SnapshotId floor) {
  RetainedSnapshots retained = existing;
  retained.Remove({0, floor});
  const auto keep = [&](SnapshotId id) { retained.Add({id, id + 1}); };
  now = LeaseClock(state, now);
  for (const auto& [name, pin] : *state.pins) {
    if (!IsExpired(pin, now) && existing.Contains(pin.snapshot)) keep(pin.snapshot);
  }
  std::ranges::for_each(held, keep);
  keep(state.last_snapshot);
  keep(HeadSnapshotOf(state));
  return retained;
}

absl::StatusOr<NearestSnapshots> NearestRetained(const CatalogState& state, SnapshotId snapshot,
                                                 absl::Time now) {
  now = LeaseClock(state, now);
  SnapshotIterator snapshots(state);
  NearestSnapshots nearest;
  VARVE_ASSIGN_OR_RETURN(nearest.below, snapshots.AtOrBelow(snapshot));
  if (nearest.below.has_value() && !IsRetained(state, *nearest.below, now)) {
    nearest.below.reset();
  }
  VARVE_ASSIGN_OR_RETURN(nearest.above, snapshots.AtOrAbove(std::max(snapshot, state.retain_from)));
  // Below the floor only what is pinned.
  for (const auto& [name, pin] : *state.pins) {
    if (IsExpired(pin, now)) {
      continue;
    }
    const bool nearer_below =
        pin.snapshot <= snapshot && (!nearest.below.has_value() || pin.snapshot > *nearest.below);
    const bool nearer_above =
        pin.snapshot >= snapshot && (!nearest.above.has_value() || pin.snapshot < *nearest.above);
    if (!nearer_below && !nearer_above) {
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const bool exists, SnapshotExists(state, pin.snapshot));
    if (exists && nearer_below) {
      nearest.below = pin.snapshot;
    }
    if (exists && nearer_above) {
      nearest.above = pin.snapshot;
    }
  }
  return nearest;
}

absl::Status CheckReadable(const CatalogState& state, SnapshotId snapshot, absl::Time now) {
  if (snapshot > state.last_snapshot) {
    return absl::NotFoundError(
        StrCat("snapshot ", snapshot, " is in the future: the latest is ", state.last_snapshot));
  }
  if (IsRetained(state, snapshot, now)) {
    VARVE_ASSIGN_OR_RETURN(const bool exists, SnapshotExists(state, snapshot));
    if (exists) {
      return absl::OkStatus();
    }
  }
  VARVE_ASSIGN_OR_RETURN(const NearestSnapshots nearest, NearestRetained(state, snapshot, now));
  std::string names;
  for (const std::optional<SnapshotId>& id : {nearest.below, nearest.above}) {
    if (id.has_value()) {
      StrAppend(&names, names.empty() ? "" : " and ", *id);
    }
  }
  if (snapshot < state.retain_from) {
    return absl::NotFoundError(StrCat("snapshot ", snapshot,
                                      " is no longer retained (retained from ", state.retain_from,
                                      "); the nearest that is: ", names));
  }
  return absl::NotFoundError(StrCat("snapshot ", snapshot,
                                    " does not exist (expired, or never created); the nearest are ",
                                    names));
}

}  // namespace varve
