#include "mvcc/retention.h"

#include <algorithm>
#include <cassert>
#include <iterator>

namespace varve {

RetainedSnapshots::RetainedSnapshots(std::vector<SnapshotId> snapshots) {
  if (!std::ranges::is_sorted(snapshots)) std::ranges::sort(snapshots);
  for (const SnapshotId snapshot : snapshots) {
    if (runs_.empty() || runs_.back().end < snapshot) runs_.push_back({.begin = snapshot});
    runs_.back().end = snapshot + 1;
  }
}

RetainedSnapshots RetainedSnapshots::All() {
  RetainedSnapshots all({kMaxSnapshotId});
  all.snapshots();  // the list stays that short
  all.runs_.front().begin = 0;
  return all;
}

void RetainedSnapshots::Add(SnapshotInterval ids) {
  assert(ids.begin < ids.end);
  const auto first = std::ranges::lower_bound(runs_, ids.begin, {}, &SnapshotInterval::end);
  const auto last = std::ranges::upper_bound(runs_, ids.end, {}, &SnapshotInterval::begin);
  if (first < last) {
    ids = {std::min(ids.begin, first->begin), std::max(ids.end, std::prev(last)->end)};
  }
  runs_.insert(runs_.erase(first, last), ids);
  list_ = std::make_shared<List>();
}

void RetainedSnapshots::Remove(SnapshotInterval ids) {
  const auto first = std::ranges::upper_bound(runs_, ids.begin, {}, &SnapshotInterval::end);
  const auto last = std::ranges::lower_bound(runs_, ids.end, {}, &SnapshotInterval::begin);
  if (ids.begin >= ids.end || first >= last) return;
  const SnapshotInterval below = {first->begin, ids.begin};
  const SnapshotInterval above = {ids.end, std::prev(last)->end};
  auto place = runs_.erase(first, last);
  for (const SnapshotInterval& rest : {above, below}) {
    if (rest.begin < rest.end) place = runs_.insert(place, rest);
  }
  list_ = std::make_shared<List>();
}

const std::vector<SnapshotId>& RetainedSnapshots::snapshots() const {
  std::call_once(list_->made, [this] {
    list_->snapshots.reserve(size());
    for (const SnapshotInterval& run : runs_) {
      for (SnapshotId id = run.begin; id < run.end; ++id) list_->snapshots.push_back(id);
    }
  });
  return list_->snapshots;
}

uint64_t RetainedSnapshots::size() const {
  uint64_t size = 0;
  for (const SnapshotInterval& run : runs_) size += run.end - run.begin;
  return size;
}

bool RetainedSnapshots::Contains(SnapshotId snapshot) const {
  return AtOrAbove(snapshot) == snapshot;
}

std::optional<SnapshotId> RetainedSnapshots::FirstIn(SnapshotId begin, SnapshotId end) const {
  const std::optional<SnapshotId> first = AtOrAbove(begin);
  return first.has_value() && *first < end ? first : std::nullopt;
}

std::optional<SnapshotId> RetainedSnapshots::AtOrBelow(SnapshotId snapshot) const {
  const auto later = std::ranges::upper_bound(runs_, snapshot, {}, &SnapshotInterval::begin);
  if (later == runs_.begin()) return std::nullopt;
  return std::min(snapshot, std::prev(later)->end - 1);
}

std::optional<SnapshotId> RetainedSnapshots::AtOrAbove(SnapshotId snapshot) const {
  const auto run = std::ranges::upper_bound(runs_, snapshot, {}, &SnapshotInterval::end);
  if (run == runs_.end()) return std::nullopt;
  return std::max(snapshot, run->begin);
}

}  // namespace varve
