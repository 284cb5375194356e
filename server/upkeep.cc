#include "server/upkeep.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/log.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/upkeep/background_work.h"
#include "catalog/upkeep/excise.h"
#include "catalog/upkeep/gc.h"
#include "catalog/upkeep/maintenance.h"
#include "catalog/upkeep/prune_replacements.h"
#include "catalog/upkeep/write_range_ends.h"
#include "refs/lifecycle.h"

namespace varve {
namespace {

constexpr auto kBetweenLooks = std::chrono::seconds(5);
// How often snapshots are given up, and what only they showed is removed.
constexpr absl::Duration kBetweenRetentions = absl::Hours(1);
// How often the rows of replaced files that are gone are removed.
constexpr absl::Duration kBetweenPrunings = absl::Minutes(5);
constexpr absl::Duration kAfterFailure = absl::Minutes(1);

// Runs the job if it is due, and sets when it is due again.
void RunJob(Catalog* catalog, std::string_view job, absl::Duration period, absl::Time* due,
            absl::FunctionRef<absl::Status()> work) {
  if (SteadyNow() < *due || !catalog->takes_commits()) return;
  const absl::Status status = catalog->listener<BackgroundWork>().Run(job, work);
  if (!status.ok() && !absl::IsCancelled(status)) {
    LogWarning(StrCat(job, " of ", catalog->path(), ": ", MessageOf(status)));
  }
  *due = SteadyNow() + (status.ok() ? period : std::min(period, kAfterFailure));
}

}  // namespace

Upkeep::Upkeep(UpkeepOptions options,
               std::function<std::vector<std::shared_ptr<Catalog>>()> catalogs)
    : options_(options), catalogs_(std::move(catalogs)), thread_([this] { Run(); }) {}

Upkeep::~Upkeep() {
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
  }
  wake_.notify_all();
  thread_.join();
}

void Upkeep::Wake() {
  const std::lock_guard lock(mutex_);
  is_woken_ = true;
  wake_.notify_all();
}

bool Upkeep::IsStopped() {
  const std::lock_guard lock(mutex_);
  return stopped_;
}

void Upkeep::TakeIn() {
  const std::vector<std::shared_ptr<Catalog>> catalogs = catalogs_();
  const auto catalog_of = [](const Kept& kept) { return kept.tiers->catalog(); };
  std::erase_if(kept_, [&](const Kept& kept) {
    return std::ranges::none_of(catalogs,
                                [&](const auto& open) { return open.get() == catalog_of(kept); });
  });
  for (const std::shared_ptr<Catalog>& catalog : catalogs) {
    if (std::ranges::find(kept_, catalog.get(), catalog_of) == kept_.end()) {
      kept_.push_back({.tiers = std::make_unique<TierMaintenance>(catalog)});
    }
  }
}

absl::Status Upkeep::ApplyRetention(Catalog* catalog) {
  // A catalog in which nobody has made a lake yet has no snapshots.
  if (catalog->LatestState()->last_snapshot == 0) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const GcPlan plan, ApplyGc(catalog, {.keep_last = options_.keep_last,
                                                              .older_than = options_.older_than}));
  // Also if the horizon stays: a pin or a reader may have gone, or an excision was interrupted.
  VARVE_ASSIGN_OR_RETURN(const ExciseResult result,
                         Excise(catalog, {.stop = [this] { return IsStopped(); }}));
  if (plan.changes_nothing() && result.steps == 0) return absl::OkStatus();
  LogInfo(StrCat(catalog->path(), " keeps snapshots from ", plan.floor, " on; ",
                 TotalRows(result.rows), " rows were removed"));
  return absl::OkStatus();
}

void Upkeep::Run() {
  const bool has_retention = options_.keep_last.has_value() || options_.older_than.has_value();
  while (!IsStopped()) {
    TakeIn();
    for (Kept& kept : kept_) {
      Catalog* const catalog = kept.tiers->catalog();
      RunJob(catalog, "expiry of branches and tags", absl::ZeroDuration(), &kept.refs_due,
             [&] { return MaintainRefs(catalog); });
      RunJob(catalog, "pruning of replaced files", kBetweenPrunings, &kept.pruning_due,
             [&] { return PruneReplacements(catalog, absl::Now()); });
      RunJob(catalog, "completion of drops", absl::ZeroDuration(), &kept.drops_due,
             [&] { return WriteRangeEnds(catalog, {.stop = [this] { return IsStopped(); }}); });
      RunJob(catalog, "excision of expired rows", absl::ZeroDuration(), &kept.excision_due,
             [&] { return ExciseExpiredRows(catalog, [this] { return IsStopped(); }).status(); });
      if (!has_retention) continue;
      RunJob(catalog, "retention", kBetweenRetentions, &kept.retention_due,
             [&] { return ApplyRetention(catalog); });
    }
    std::unique_lock lock(mutex_);
    wake_.wait_for(lock, kBetweenLooks, [this] { return stopped_ || is_woken_; });
    is_woken_ = false;
  }
  kept_.clear();
}

}  // namespace varve
