#include "refs/ancestry.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "catalog/ref_ordinals.h"

namespace varve {

namespace {

using RowSpan = RefAncestry::RowSpan;

// Adds the ordinals of `span` within [begin, end) that `spans` lack. A row keeps its first id.
void AddMissing(const RowSpan& span, int64_t begin, int64_t end, std::vector<RowSpan>* spans) {
  assert(std::ranges::is_sorted(*spans, {}, &RowSpan::begin));
  int64_t next = std::max(begin, span.begin);
  end = std::min(end, span.end);
  const auto add_until = [&](int64_t until) {
    if (next < until) spans->push_back({next, until, span.id + (next - span.begin)});
  };
  for (const RowSpan& known : std::vector(*spans)) {
    add_until(std::min(end, known.begin));
    next = std::max(next, known.end);
  }
  add_until(end);
  std::ranges::sort(*spans, {}, &RowSpan::begin);
}

// The relative has the ids that `merged` had from earlier merges, if it has those rows.
void NoteMergedRows(const Ref& merged, const TakenPart& part, Ref* relative) {
  RefAncestry& ancestry = relative->ancestry;
  for (const auto& [table, shift] : part.row_id_shifts) {
    const OwnRows& rows = part.own_rows.at(table);
    const int64_t first = CountOf(merged.ancestry.skipped_rows, rows.table);
    std::vector<RowSpan>& spans = ancestry.merged_rows[rows.table];
    AddMissing({first, first + rows.count, rows.first_id + shift},
               CountOf(ancestry.skipped_rows, rows.table),
               CountCommonRows(merged, *relative, rows.table), &spans);
    if (spans.empty()) ancestry.merged_rows.erase(rows.table);
  }
}

}  // namespace

RefAncestry AncestryAt(const Ref& source, const OwnRowsByTable& own_rows, SnapshotId snapshot,
                       Csn fork) {
  assert(snapshot > source.start);
  const uint64_t last = OrdinalOf(source, snapshot);
  RefAncestry ancestry = source.ancestry;
  ancestry.line = fork;
  RefAncestry::RowCounts counts = ancestry.skipped_rows;
  for (const auto& [table, rows] : own_rows) counts[rows.table] += rows.count;
  std::vector<RefAncestry::Run>& runs = ancestry.inherited;
  runs.push_back({.line = source.ancestry.line, .until = last, .rows = std::move(counts)});
  while (runs.size() > 1 && runs[runs.size() - 2].until >= last) runs.pop_back();
  runs.back().until = last;
  for (RefAncestry::Publication& part : ancestry.published) part.until = std::min(part.until, last);
  return ancestry;
}

RefAncestry AncestryAfterUpdate(const Ref& branch, const TakenPart& part) {
  RefAncestry ancestry = branch.ancestry;
  ancestry.published.clear();
  ancestry.merged_rows.clear();
  for (const std::string& object : part.discarded) {
    ancestry.discarded[object] = static_cast<int64_t>(OrdinalOf(branch, part.head));
  }
  for (const auto& [table, rows] : part.own_rows) {
    if (!part.row_id_shifts.contains(table)) ancestry.skipped_rows[rows.table] += rows.count;
  }
  if (part.start > branch.start) ancestry.squashed = 0;
  ancestry.skipped = OrdinalOf(branch, part.start);
  if (part.is_squashed && part.head > part.start) {
    ancestry.skipped += part.head - part.start - 1;
    ancestry.squashed += part.head - part.start - 1;
  }
  ancestry.joined.insert(ancestry.joined.end(), part.joined.begin(), part.joined.end());
  std::erase_if(ancestry.joined, [&](const auto& steps) { return steps.last <= ancestry.skipped; });
  return ancestry;
}

Ref RelativeAfterMerge(const Ref& merged, const TakenPart& part, Ref relative) {
  NoteMergedRows(merged, part, &relative);
  RefAncestry& ancestry = relative.ancestry;
  const std::optional<uint64_t> common = CountCommonSnapshots(merged, relative);
  if (common.has_value() && *common > ancestry.skipped) {
    RefAncestry::Publication& added =
        ancestry.published.emplace_back(RefAncestry::Publication{*common, part.discarded});
    for (const auto& [object, until] : merged.ancestry.discarded) {
      if (until >= static_cast<int64_t>(*common)) added.except.insert(object);
    }
    for (const RefAncestry::Joined& steps : ancestry.joined) {
      if (*common < steps.first || *common >= steps.last) continue;
      relative.merge_obstacle = StrCat("an update has kept only its net change to ", steps.name,
                                       ", a part of which was merged with ", merged.Label());
    }
    return relative;
  }
  // Otherwise they are part of a squashed snapshot, if it still has any.
  const uint64_t first_taken =
      OrdinalOf(merged, part.first_change) -
      (part.first_change == merged.start + 1 ? merged.ancestry.squashed : 0);
  if (!common.has_value() ||
      (*common > ancestry.skipped - ancestry.squashed && *common >= first_taken)) {
    relative.merge_obstacle = StrCat("an update has squashed the snapshots that it shares with ",
                                     merged.Label(), ", which was merged");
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

std::vector<RowIdRange> MergedRowIds(const Ref& ref, const OwnRows& rows) {
  std::vector<RowIdRange> ranges;
  const auto spans = ref.ancestry.merged_rows.find(rows.table);
  if (spans == ref.ancestry.merged_rows.end()) return ranges;
  const int64_t to_id = rows.first_id - CountOf(ref.ancestry.skipped_rows, rows.table);
  for (const RowSpan& span : spans->second) {
    const int64_t begin = span.begin + to_id;
    ranges.push_back({.begin = begin, .end = span.end + to_id, .shift = span.id - begin});
  }
  return ranges;
}

}  // namespace varve
