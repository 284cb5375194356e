#include "catalog/upkeep/maintenance.h"

#include <algorithm>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog.h"
#include "catalog/catalog_state.h"
#include "catalog/upkeep/background_work.h"
#include "catalog/upkeep/compaction.h"
#include "catalog/upkeep/compaction_policy.h"
#include "catalog/upkeep/damage_check.h"
#include "catalog/upkeep/deferred_work.h"
#include "catalog/upkeep/excise.h"
#include "catalog/upkeep/flush.h"
#include "store/bulk_writes.h"
#include "store/store_format.h"
#include "tiers/columnar_set.h"
#include "tiers/memory_set.h"

namespace varve {
namespace {

constexpr absl::Duration kBetweenTierLooks = absl::Seconds(1);
// The pause after a failure is ten times as long as the attempt took, within these bounds.
constexpr absl::Duration kShortestPauseAfterFailure = absl::Seconds(3);
constexpr absl::Duration kLongestPauseAfterFailure = absl::Seconds(30);
// An excision fills memory about as fast as a flush empties it.
constexpr uint64_t kFlushesPerBudgetWhileExcising = 4;
// Compactions that are not due take at most a twentieth of a processor.
constexpr int kPauseAfterBacklog = 20;
constexpr std::string_view kTierJob = "flush or compaction";

bool IsChangingInSteps(const Catalog& catalog) {
  return IsExcising(catalog) || !HasSettledRows(*catalog.LatestState());
}

absl::Status RebuildOutdatedColumns(Catalog& catalog) {
  const std::shared_ptr<const CatalogState> state = catalog.LatestState();
  const auto& outdated = state->columnar->manifest().outdated();
  if (outdated.empty()) {
    return absl::OkStatus();
  }
  // A local commit would detach a replica from its shared log; the log's writer rebuilds instead.
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> log_position,
                         state->GetDefault(kLogPositionKey));
  if (log_position.has_value()) {
    return absl::OkStatus();
  }
  return RebuildColumns(catalog, {.relations = {outdated.begin(), outdated.end()}}).status();
}

}  // namespace

void Catalog::StartMaintenance(const CatalogOptions& options) {
  // Not fatal: the row store has every row, and a full disk must not keep the catalog closed.
  if (const absl::Status status = RebuildOutdatedColumns(*this); !status.ok()) {
    LogWarning(StrCat("cannot rebuild the columnar files that an earlier release wrote in ", path(),
                      ": ", MessageOf(status)));
  }
  if (options.memory == MemoryMode::kAfterOpening && options.memrowset_budget_bytes > 0) {
    maintenance_ = std::make_shared<TierMaintenance>(this, options.memrowset_budget_bytes,
                                                     TierMaintenance::Trigger::kBudget);
  }
}

TierMaintenance::TierMaintenance(Catalog* catalog, uint64_t memory_budget_bytes, Trigger trigger)
    : catalog_(catalog),
      budget_(memory_budget_bytes),
      trigger_(trigger),
      merged_(catalog->LatestState()->store.get()),
      not_before_(SteadyNow() + kBetweenTierLooks) {
  task_.Start("keeping the tiers", kBetweenTierLooks, [this] {
    if (SteadyNow() >= not_before_ && catalog_->takes_commits()) Look();
    return absl::OkStatus();
  });
}

TierMaintenance::TierMaintenance(std::shared_ptr<Catalog> catalog)
    : TierMaintenance(catalog.get()) {
  owned_ = std::move(catalog);
}

TierMaintenance::~TierMaintenance() {
  stop_ = true;
  task_.Stop();
}

uint64_t TierMaintenance::MemoryBytes() const {
  uint64_t bytes = 0;
  const std::shared_ptr<const CatalogState> state = catalog_->LatestState();
  for (const MemorySet* set = state->memory.get(); set != nullptr; set = set->older.get()) {
    bytes += set->bytes();
  }
  return bytes;
}

bool TierMaintenance::IsOverBudget() const {
  return MemoryBytes() > budget_ / (IsExcising(*catalog_) ? kFlushesPerBudgetWhileExcising : 1);
}

absl::Status TierMaintenance::Rebuild() {
  VARVE_ASSIGN_OR_RETURN(const CompactionSummary summary,
                         RebuildColumns(*catalog_, {.stop = &stop_, .check = DamageCheck::kSeen}));
  if (summary.relations_made > 0) {
    LogInfo(StrCat("built columnar files for ", summary.relations_made, " relations of ",
                   catalog_->path(), " that had none"));
  }
  for (const CompactionSummary::Damage& damage : summary.damaged) {
    LogWarning(StrCat("columnar file ", damage.file, " of ", catalog_->path(),
                      " is damaged: ", damage.what, "; rebuilt: ", StrJoin(damage.rebuilt, ", ")));
  }
  return absl::OkStatus();
}

absl::Status TierMaintenance::Compact(const std::vector<RelationId>& eager) {
  VARVE_ASSIGN_OR_RETURN(const CompactionSummary summary,
                         CompactColumns(*catalog_, {.stop = &stop_, .eager = eager}));
  merged_.Forget(eager);
  for (const CompactionSummary::Skipped& skipped : summary.skipped) {
    LogWarning(
        StrCat("compacting ", catalog_->path(), " left out ", skipped.relation, ": ", skipped.why));
  }
  return absl::OkStatus();
}

void TierMaintenance::Look() {
  BackgroundWork& work = catalog_->listener<BackgroundWork>();
  bool needs_files = false;
  CompactionNeed need;
  if (trigger_ == Trigger::kBudgetOrMissingFiles) {
    const std::shared_ptr<const CatalogState> state = catalog_->LatestState();
    needs_files = IsDamageSeen(*state->columnar) || LacksColumns(*state);
    need = FindCompactionNeed(*state, merged_);
  }
  // Compactions would rewrite rows that are about to change, and delay flushes.
  const bool may_compact = !IsChangingInSteps(*catalog_);
  if (is_store_delayed_ == may_compact &&
      DelayStoreCompactions(catalog_->store(), !may_compact).ok()) {
    is_store_delayed_ = !may_compact;
  }
  const bool takes_backlog = IsCalm(std::exchange(last_need_, need), need) && may_compact &&
                             !need.backlog.empty() && SteadyNow() >= backlog_not_before_;
  if (takes_backlog) {
    need.is_due = true;
    need.relations.insert(need.relations.end(), need.backlog.begin(), need.backlog.end());
  }
  const bool flushes = (may_compact && (need.is_due || owes_compaction_)) || IsOverBudget();
  if (flushes) owes_compaction_ = !may_compact;
  if (!flushes && !needs_files) {
    work.Report(kTierJob, absl::OkStatus());
    return;
  }
  const absl::Time begin = absl::Now();
  const absl::Status status = work.Run(kTierJob, [&]() -> absl::Status {
    if (flushes) VARVE_RETURN_IF_ERROR(FlushMemory(*catalog_, {.stop = &stop_}).status());
    VARVE_RETURN_IF_ERROR(Rebuild());  // what has no files, or damaged ones
    return flushes && may_compact ? Compact(need.relations) : absl::OkStatus();
  });
  if (takes_backlog) backlog_not_before_ = SteadyNow() + kPauseAfterBacklog * (absl::Now() - begin);
  if (!status.ok() && !stop_) {
    LogWarning(StrCat("flushing and compacting ", catalog_->path(),
                      " in the background: ", MessageOf(status)));
    not_before_ = SteadyNow() + std::clamp(10 * (absl::Now() - begin), kShortestPauseAfterFailure,
                                           kLongestPauseAfterFailure);
  }
}

}  // namespace varve
