// Which own snapshots and rows the refs of a family have in common, and which of them main has
// (RefAncestry in catalog/ref_set.h). That makes the merge base of a stacked branch, and tells the
// ids that its rows have on main.
//
// Objects are named by keys that no merge changes (KeyOfObject in merge/object_changes.h).
//
// Thread-safety: pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "catalog/ref_set.h"
#include "lake/row_merger.h"
#include "refs/own_rows.h"

namespace varve {

// What a merge or an update has taken of its branch.
struct TakenPart {
  SnapshotId start = 0;         // it has passed over the snapshots up to this one
  SnapshotId first_change = 0;  // the first snapshot of which it has taken something
  SnapshotId head = 0;
  bool is_squashed = false;
  std::set<std::string> discarded;  // objects
  std::vector<RefAncestry::Joined> joined;
  OwnRowsByTable own_rows;
  // By how much their ids have moved, for the tables whose row ids it has taken.
  std::map<int64_t, int64_t> row_id_shifts;
};

// Of a new ref that starts at one of the source's own snapshots.
RefAncestry AncestryAt(const Ref& source, const OwnRowsByTable& own_rows, SnapshotId snapshot,
                       Csn fork);

// Of the branch's successor.
RefAncestry AncestryAfterUpdate(const Ref& branch, const TakenPart& part);

// Another ref of the family, once `merged` has been merged.
Ref RelativeAfterMerge(const Ref& merged, const TakenPart& part, Ref relative);

// The last own snapshot whose changes to the object main has from another branch.
std::optional<SnapshotId> PublishedUntil(const Ref& ref, const std::string& object);
// Those of the ref's own rows to which the merges of other branches have given ids on main.
std::vector<RowIdRange> MergedRowIds(const Ref& ref, const OwnRows& rows);

}  // namespace varve
