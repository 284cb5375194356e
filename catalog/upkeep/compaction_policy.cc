#include "catalog/upkeep/compaction_policy.h"

#include <cstdint>

#include "catalog/upkeep/compaction.h"
#include "relations/relation_directory.h"
#include "tiers/columnar_set.h"
#include "tiers/memory_set.h"

namespace varve {
namespace {

constexpr uint64_t kL2RowsPerChangedRow = 8;
constexpr uint64_t kRewrittenRowsPerMergedRow = 4;
constexpr uint64_t kFewRows = uint64_t{1} << 14;
// What starts a round.
constexpr uint64_t kManyChangedRows = uint64_t{1} << 15;
constexpr uint64_t kManyMergedRows = uint64_t{1} << 18;

struct RowsByTier {
  uint64_t changed = 0;  // in memory and L1
  uint64_t in_l2 = 0;
};

RowsByTier CountRows(const CatalogState& state, RelationId relation) {
  RowsByTier rows;
  for (const MemorySet* set = state.memory.get(); set != nullptr; set = set->older.get()) {
    if (const RelationMemory* const memory = set->Find(relation)) {
      rows.changed += memory->rows->num_rows();
    }
  }
  if (const RelationColumns* const columns = state.columnar->Find(relation)) {
    rows.changed += CountL1Rows(*columns);
    for (const ColumnarSegment& segment : columns->segments) rows.in_l2 += segment.rows();
  }
  return rows;
}

}  // namespace

bool IsCalm(const CompactionNeed& before, const CompactionNeed& now) {
  constexpr uint64_t kFewChangedRows = 2'048;
  return now.changed_rows >= before.changed_rows &&
         now.changed_rows - before.changed_rows < kFewChangedRows;
}

CompactionNeed FindCompactionNeed(const CatalogState& state, const MergedRows& merged) {
  CompactionNeed need;
  if (state.memory == nullptr) return need;
  for (const RelationRef& relation : state.directory->relations()) {
    const auto [changed, in_l2] = CountRows(state, relation->id);
    if (!state.columnar->IsComplete(relation->id)) continue;
    const RelationColumns* const columns = state.columnar->Find(relation->id);
    need.is_due |= columns != nullptr && columns->has_erased();
    if (state.memory->IsBypassed(relation->id)) {
      need.is_due = true;
      continue;
    }
    if (changed == 0) continue;
    need.changed_rows += changed;
    if (changed >= kManyChangedRows) need.backlog.push_back(relation->id);
    const uint64_t merged_rows = merged.Of(relation->id);
    const bool has_changed_much = changed * kL2RowsPerChangedRow >= in_l2;
    const bool is_merged_often = merged_rows * kRewrittenRowsPerMergedRow >= changed + in_l2;
    const bool is_due = (has_changed_much && changed >= kManyChangedRows) ||
                        (is_merged_often && merged_rows >= kManyMergedRows);
    need.is_due |= is_due;
    // Dynamic relations may be thousands, each of which would keep an L2 file alive.
    const bool is_small = changed + in_l2 <= kFewRows;
    if (is_due || (!relation->dynamic && (has_changed_much || is_merged_often || is_small))) {
      need.relations.push_back(relation->id);
    }
  }
  return need;
}

}  // namespace varve
