// Flushes and compacts in the background: MemRowSets when they take more memory than their budget,
// and the files that have come of it.
//
// A commit never waits for it and never fails because of it: over the budget memory grows on until
// the flush is done. What fails is logged and tried again later. Files that relations lack are
// made, and those in which a reader met damage made anew, whatever memory takes.
//
// Catalog::Open starts one that acts on the budget alone. The server runs its own, which also
// compacts for the sake of reads (compaction_policy.h).
//
// Thread-safety: any thread. Ownership: a borrowed catalog outlives it. The
// destructor gives up what is under way.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/periodic_task.h"
#include "catalog/merged_rows.h"
#include "catalog/upkeep/compaction_policy.h"
#include "relations/relation.h"

namespace varve {

class Catalog;

class TierMaintenance {
 public:
  // What starts a round of work.
  enum class Trigger : uint8_t { kBudgetOrMissingFiles, kBudget };

  // `memory_budget_bytes`: of MemRowSets.
  explicit TierMaintenance(Catalog* catalog, uint64_t memory_budget_bytes = uint64_t{256} << 20,
                           Trigger trigger = Trigger::kBudgetOrMissingFiles);
  // Keeps the catalog open until its work has ended.
  explicit TierMaintenance(std::shared_ptr<Catalog> catalog);
  ~TierMaintenance();
  TierMaintenance(const TierMaintenance&) = delete;
  TierMaintenance& operator=(const TierMaintenance&) = delete;

  Catalog* catalog() const { return catalog_; }
  // Of the catalog's MemRowSets.
  uint64_t MemoryBytes() const;
  void SetMemoryBudget(uint64_t bytes) { budget_ = bytes; }

 private:
  void Look();
  bool IsOverBudget() const;
  // What has no files, or files in which damage was seen: once for each time it was.
  absl::Status Rebuild();
  absl::Status Compact(const std::vector<RelationId>& eager);

  std::shared_ptr<Catalog> owned_;  // null: it is borrowed. First, so that it goes last.
  Catalog* const catalog_;
  std::atomic<uint64_t> budget_;
  const Trigger trigger_;
  MergedRows merged_;
  std::atomic<bool> stop_ = false;
  // Of the task alone.
  absl::Time not_before_;                                 // by SteadyNow
  absl::Time backlog_not_before_ = absl::InfinitePast();  // likewise
  CompactionNeed last_need_;
  bool owes_compaction_ = false;
  bool is_store_delayed_ = false;
  PeriodicTask task_;
};

}  // namespace varve
