// The one rule of retention.
//
// Retained snapshots are the states of the catalog that can still be asked for. A version is
// reclaimable iff its interval [begin, end) holds none of them: then no reader can ever see it, and
// what removes it changes no answer. Everything that asks what may go, or what must still be right,
// asks here: excision, expiry, compaction, verify.
//
// The rule is monotone: a snapshot that is no longer retained never is again, and a new one lies
// above every end there is. So a version that is reclaimable stays so.
//
// What says what a table, schema or macro is goes only with the whole of it
// (catalog/upkeep/reclaimable.h).
//
// Which snapshots are retained is the catalog's to say (catalog/retained.h).
//
// Thread-safety: a value type; const methods from any thread.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "mvcc/visibility.h"

namespace varve {

class RetainedSnapshots {
 public:
  // Retains nothing: every version that has ended is reclaimable.
  RetainedSnapshots() = default;
  // In any order; repetitions are dropped. The last snapshot must be among them: it is always
  // retained, which is why a version without an end never is reclaimable.
  explicit RetainedSnapshots(std::vector<SnapshotId> snapshots);

  // Every snapshot there may be: reclaimable is only what no snapshot could show.
  static RetainedSnapshots All();

  // With the ids in [begin, end) and without them. These take time by the number of gaps.
  void Add(SnapshotInterval ids);
  void Remove(SnapshotInterval ids);

  // Ascending, each once. Made at the first call, and valid until the next change.
  const std::vector<SnapshotId>& snapshots() const;
  uint64_t size() const;
  // The runs of consecutive ones, ascending.
  const std::vector<SnapshotInterval>& runs() const { return runs_; }
  bool Contains(SnapshotId snapshot) const;

  // The first retained snapshot in [begin, end).
  std::optional<SnapshotId> FirstIn(SnapshotId begin, SnapshotId end) const;

  // The nearest retained snapshots, at or below and at or above.
  std::optional<SnapshotId> AtOrBelow(SnapshotId snapshot) const;
  std::optional<SnapshotId> AtOrAbove(SnapshotId snapshot) const;

  // An interval that is empty is reclaimable, one without an end is not.
  bool IsReclaimable(SnapshotId begin, SnapshotId end) const {
    if (begin >= end) {
      return true;
    }
    if (RetainsAll(begin, end)) {
      return false;
    }
    return !FirstIn(begin, end).has_value();
  }
  template <Versioned T>
  bool IsReclaimable(const T& version) const {
    return IsReclaimable(version.begin_snapshot(), version.end_snapshot());
  }

  // Whether no version is reclaimable that begins at or before max_begin and ends at or after
  // min_end, and not where it begins. False: it is not known.
  bool RetainsAll(SnapshotId max_begin, SnapshotId min_end) const {
    return IsCurrent(min_end) ||
           (!runs_.empty() && min_end > runs_.back().begin && max_begin < runs_.back().end);
  }

  friend bool operator==(const RetainedSnapshots& a, const RetainedSnapshots& b) {
    return a.runs_ == b.runs_;
  }

 private:
  struct List {
    std::once_flag made;
    std::vector<SnapshotId> snapshots;
  };

  // Of consecutive ids; ascending, with a gap between any two. Mostly there is one.
  std::vector<SnapshotInterval> runs_;
  std::shared_ptr<List> list_ = std::make_shared<List>();
};

}  // namespace varve
