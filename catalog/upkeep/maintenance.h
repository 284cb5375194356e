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
// Thread-safety: any thread. Ownership: owns its thread; a borrowed catalog outlives it. The
// destructor gives up what is under way.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "catalog/merged_rows.h"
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
  // Keeps the catalog open until its thread has ended.
  explicit TierMaintenance(std::shared_ptr<Catalog> catalog);
  ~TierMaintenance();
  TierMaintenance(const TierMaintenance&) = delete;
  TierMaintenance& operator=(const TierMaintenance&) = delete;

  Catalog* catalog() const { return catalog_; }

 private:
  void Run();
  // Waits; false: it is to end.
  bool Sleep(double seconds);
  bool IsOverBudget() const;
  // What has no files, or files in which damage was seen: once for each time it was.
  absl::Status Rebuild();
  absl::Status Compact(const std::vector<RelationId>& eager);

  std::shared_ptr<Catalog> owned_;  // null: it is borrowed. First, so that it goes last.
  Catalog* const catalog_;
  const uint64_t budget_;
  const Trigger trigger_;
  MergedRows merged_;
  std::atomic<bool> stop_ = false;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::thread thread_;
};

}  // namespace varve
