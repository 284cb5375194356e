#include "refs/ancestry.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <vector>

#include "base/strings.h"
#include "catalog/ref_ordinals.h"

namespace varve {

RefAncestry AncestryAt(const Ref& source, SnapshotId snapshot, Csn fork) {
  assert(snapshot > source.start);
  const uint64_t last = OrdinalOf(source, snapshot);
  RefAncestry ancestry = source.ancestry;
  ancestry.line = fork;
  ancestry.inherited.clear();
  for (const RefAncestry::Run& run : RunsOf(source)) {
    ancestry.inherited.push_back({.line = run.line, .until = std::min(run.until, last)});
    if (run.until >= last) break;
  }
  for (RefAncestry::Publication& part : ancestry.published) part.until = std::min(part.until, last);
  return ancestry;
}

RefAncestry AncestryAfterUpdate(const Ref& branch, const TakenPart& part) {
  RefAncestry ancestry = branch.ancestry;
  ancestry.published.clear();
  ancestry.discarded.insert(part.discarded.begin(), part.discarded.end());
  if (part.start > branch.start) ancestry.squashed = 0;
  ancestry.skipped = OrdinalOf(branch, part.start);
  if (part.is_squashed && part.head > part.start) {
    ancestry.skipped += part.head - part.start - 1;
    ancestry.squashed += part.head - part.start - 1;
  }
  return ancestry;
}

Ref RelativeAfterMerge(const Ref& merged, const TakenPart& part, Ref relative) {
  RefAncestry& ancestry = relative.ancestry;
  const std::optional<uint64_t> common = CountCommonSnapshots(merged, relative);
  if (common.has_value() && *common > ancestry.skipped) {
    RefAncestry::Publication& added = ancestry.published.emplace_back(
        RefAncestry::Publication{*common, merged.ancestry.discarded, part.row_ids});
    added.except.insert(part.discarded.begin(), part.discarded.end());
    return relative;
  }
  // Otherwise they are part of a squashed snapshot, if it still has any.
  const uint64_t first_taken =
      OrdinalOf(merged, part.first_change) -
      (part.first_change == merged.start + 1 ? merged.ancestry.squashed : 0);
  if (!common.has_value() ||
      (*common > ancestry.skipped - ancestry.squashed && *common >= first_taken)) {
    relative.merge_obstacle = StrCat("it has snapshots of ", merged.Label(), ", which was merged");
  }
  return relative;
}

std::optional<SnapshotId> PublishedUntil(const Ref& ref, const std::string& object) {
  uint64_t last = 0;
  for (const RefAncestry::Publication& part : ref.ancestry.published) {
    if (!part.except.contains(object)) last = std::max(last, part.until);
  }
  if (last <= ref.ancestry.skipped) return std::nullopt;
  return ref.start + (last - ref.ancestry.skipped);
}

std::vector<std::pair<int64_t, int64_t>> PublishedRowIds(const Ref& ref, const std::string& table) {
  std::vector<std::pair<int64_t, int64_t>> ranges;
  for (const RefAncestry::Publication& part : ref.ancestry.published) {
    if (const auto found = part.row_ids.find(table); found != part.row_ids.end())
      ranges.push_back(found->second);
  }
  return ranges;
}

}  // namespace varve
