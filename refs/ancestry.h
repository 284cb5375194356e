// Which own snapshots the refs of a family have in common, and which of them main has
// (RefAncestry in catalog/ref_set.h). That makes the merge base of a stacked branch.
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
#include <utility>
#include <vector>

#include "catalog/ref_set.h"

namespace varve {

// What a merge or an update has taken of its branch.
struct TakenPart {
  SnapshotId start = 0;         // it has passed over the snapshots up to this one
  SnapshotId first_change = 0;  // the first snapshot of which it has taken something
  SnapshotId head = 0;
  bool is_squashed = false;
  std::set<std::string> discarded;                             // objects
  std::map<std::string, std::pair<int64_t, int64_t>> row_ids;  // as in RefAncestry::Publication
};

// Of a new ref that starts at one of the source's own snapshots.
RefAncestry AncestryAt(const Ref& source, SnapshotId snapshot, Csn fork);

// Of the branch's successor.
RefAncestry AncestryAfterUpdate(const Ref& branch, const TakenPart& part);

// Another ref of the family, once `merged` has been merged.
Ref RelativeAfterMerge(const Ref& merged, const TakenPart& part, Ref relative);

// The last own snapshot whose changes to the object main has from another branch.
std::optional<SnapshotId> PublishedUntil(const Ref& ref, const std::string& object);
// The ranges of ids that other branches' rows of the table have got there. Empty: it is not known.
std::vector<std::pair<int64_t, int64_t>> PublishedRowIds(const Ref& ref, const std::string& table);

}  // namespace varve
