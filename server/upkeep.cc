#include "server/upkeep.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/upkeep/excise.h"
#include "catalog/upkeep/gc.h"
#include "catalog/upkeep/maintenance.h"
#include "catalog/upkeep/prune_replacements.h"
#include "refs/lifecycle.h"

namespace varve {
namespace {

constexpr auto kBetweenLooks = std::chrono::seconds(5);
// How often snapshots are given up, and what only they showed is removed.
constexpr absl::Duration kBetweenRetentions = absl::Hours(1);
// How often the rows of replaced files that are gone are removed.
constexpr absl::Duration kBetweenPrunings = absl::Minutes(5);

void PruneReplacementsOf(Catalog* catalog) {
  if (!catalog->takes_commits()) return;
  if (const absl::Status status = PruneReplacements(catalog, absl::Now()); !status.ok()) {
    LogWarning(StrCat("replaced files of ", catalog->path(), ": ", MessageOf(status)));
  }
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
  const auto is_there = [&](const Kept& kept) {
    return std::find(catalogs.begin(), catalogs.end(), kept.catalog) != catalogs.end();
  };
  std::erase_if(kept_, [&](const Kept& kept) { return !is_there(kept); });
  for (const std::shared_ptr<Catalog>& catalog : catalogs) {
    if (std::none_of(kept_.begin(), kept_.end(),
                     [&](const Kept& kept) { return kept.catalog == catalog; })) {
      kept_.push_back(
          {.catalog = catalog, .tiers = std::make_unique<TierMaintenance>(catalog.get())});
    }
  }
}

void Upkeep::ApplyRetention(Catalog* catalog) {
  const absl::StatusOr<GcPlan> plan =
      ApplyGc(catalog, {.keep_last = options_.keep_last, .older_than = options_.older_than});
  if (!plan.ok()) {
    LogWarning(StrCat("retention of ", catalog->path(), ": ", MessageOf(plan.status())));
    return;
  }
  if (plan->changes_nothing()) {
    return;
  }
  const absl::StatusOr<ExciseResult> result =
      Excise(catalog, {.stop = [this] { return IsStopped(); }});
  if (!result.ok()) {
    if (!absl::IsCancelled(result.status())) {
      LogWarning(StrCat("retention of ", catalog->path(), ": ", MessageOf(result.status())));
    }
    return;
  }
  LogInfo(StrCat(catalog->path(), " keeps snapshots from ", plan->floor, " on; ",
                 TotalRows(result->rows), " rows were removed"));
}

void Upkeep::Run() {
  const bool has_retention = options_.keep_last.has_value() || options_.older_than.has_value();
  absl::Time next_retention = absl::Now();
  absl::Time next_pruning = absl::Now();
  while (!IsStopped()) {
    TakeIn();
    for (const Kept& kept : kept_) {
      if (const absl::Status status = MaintainRefs(kept.catalog.get()); !status.ok()) {
        LogWarning(StrCat("branches and tags of ", kept.catalog->path(), ": ", MessageOf(status)));
      }
    }
    if (absl::Now() >= next_pruning) {
      for (const Kept& kept : kept_) PruneReplacementsOf(kept.catalog.get());
      next_pruning = absl::Now() + kBetweenPrunings;
    }
    if (has_retention && absl::Now() >= next_retention) {
      for (const Kept& kept : kept_) {
        // A catalog in which nobody has made a lake yet has no snapshots.
        if (kept.catalog->takes_commits() && kept.catalog->LatestState()->last_snapshot > 0) {
          ApplyRetention(kept.catalog.get());
        }
      }
      next_retention = absl::Now() + kBetweenRetentions;
    }
    std::unique_lock lock(mutex_);
    wake_.wait_for(lock, kBetweenLooks, [this] { return stopped_ || is_woken_; });
    is_woken_ = false;
  }
  kept_.clear();
}

}  // namespace varve
