#include "catalog/retained_cache.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "catalog/change_feed.h"
#include "catalog/retained.h"
#include "store/change_record.h"
#include "store/store_format.h"

namespace varve {
namespace {

// Following a commit takes as long as reading so many rows of ducklake_snapshot.
constexpr uint64_t kSnapshotsPerCommit = 16;
constexpr Csn kFewCommits = 64;
// Transactions ask for the state at which they began, which need not be the newest.
constexpr size_t kKnownStates = 32;
constexpr size_t kMostBytes = 10'000;

// Takes what a commit did to ducklake_snapshot into a list of snapshots. false: it is too much, or
// the change log no longer has it.
absl::StatusOr<bool> Follow(const CatalogState& state, Csn csn, RetainedSnapshots* snapshots) {
  std::string records;
  const rocksdb::Status status =
      state.store->db().Get(state.read_options(), state.store->family(Family::kChanges),
                            ToSlice(ChangesKey(csn, kSnapshot, 0)), &records);
  if (status.IsNotFound()) {
    VARVE_ASSIGN_OR_RETURN(const Csn feed_begin, FeedBegin(state));
    return feed_begin < csn;  // it did nothing, unless the log has been truncated
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(status, "reading the change log"));
  if (records.size() > kMostBytes) {
    return false;
  }
  VARVE_ASSIGN_OR_RETURN(const std::vector<ChangeRecord> changes, ParseChanges(records));
  for (const ChangeRecord& change : changes) {
    if (change.kind == ChangeKind::kErase) {
      snapshots->Remove({change.begin, change.begin + 1});
    } else if (change.kind == ChangeKind::kInsert) {
      snapshots->Add({change.begin, change.begin + 1});
    }
  }
  return true;
}

// Starts from the nearest earlier state that is known, where that is quicker.
absl::StatusOr<RetainedSnapshots> SnapshotIdsAt(const CatalogState& state,
                                                const std::map<Csn, RetainedSnapshots>& known) {
  const auto later = known.upper_bound(state.csn);
  if (later == known.begin()) return ReadSnapshotIds(state);
  auto [csn, ids] = *std::prev(later);
  bool follows = state.csn - csn <= kFewCommits + ids.size() / kSnapshotsPerCommit;
  for (Csn next = csn + 1; follows && next <= state.csn; ++next) {
    VARVE_ASSIGN_OR_RETURN(follows, Follow(state, next, &ids));
  }
  return follows ? std::move(ids) : ReadSnapshotIds(state);
}

}  // namespace

absl::StatusOr<std::shared_ptr<const RetainedSnapshots>> RetainedCache::Find(
    const CatalogState& state) {
  if (state.draft_reach.has_value()) {
    return std::make_shared<const RetainedSnapshots>(RetainedSnapshots::All());
  }
  const MutexLock lock(&mutex_);
  if (!existing_.contains(state.csn)) {
    VARVE_ASSIGN_OR_RETURN(RetainedSnapshots ids, SnapshotIdsAt(state, existing_));
    if (existing_.size() == kKnownStates) existing_.erase(existing_.begin());
    existing_.emplace(state.csn, std::move(ids));
  }
  return std::make_shared<const RetainedSnapshots>(
      RetainedAmong(existing_.at(state.csn), state, {}, absl::Now(), state.retain_from));
}

}  // namespace varve
