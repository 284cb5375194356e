// When a flush and a compaction pay off before memory reaches its budget.
//
// Only L2 has typed keys and packs that can be skipped; a row in memory or L1 costs each scan more
// than it costs one compaction, and a client waits for the scan. A relation is therefore worth
// compacting
//
//   - when its changed rows are an eighth of its rows in L2, which bounds both how often a row is
//     rewritten and how much a scan merges;
//   - when scans have merged a quarter as many of its rows as a compaction would rewrite; or
//   - when it has few rows, since an L1 run costs each scan a fixed time, however short it is.
//
// Each round also syncs files and commits twice, so it waits until one relation has many such rows.
// What a load leaves below these bounds is compacted once it has ended, if there is time to spare.
//
// Thread-safety: free functions.
#pragma once

#include <vector>

#include "catalog/catalog_state.h"
#include "catalog/merged_rows.h"
#include "relations/relation.h"

namespace varve {

struct CompactionNeed {
  bool is_due = false;
  std::vector<RelationId> relations;  // that are worth it, whenever the next round is
  std::vector<RelationId> backlog;    // those with many changed rows, whatever their size
  uint64_t changed_rows = 0;          // of all
};

// Whether so few rows have changed between two looks that no load is under way.
bool IsCalm(const CompactionNeed& before, const CompactionNeed& now);

CompactionNeed FindCompactionNeed(const CatalogState& state, const MergedRows& merged);

}  // namespace varve
