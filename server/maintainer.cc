#include "server/maintainer.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "catalog/actor.h"
#include "catalog/catalog_state.h"
#include "lake/access/commit_check.h"
#include "maintenance/maintenance.h"

namespace varve {
namespace {

constexpr absl::Duration kBetweenStopChecks = absl::Milliseconds(100);
constexpr absl::Duration kBetweenRounds = absl::Seconds(5);
constexpr absl::Duration kLongestRound = absl::Seconds(30);
constexpr absl::Duration kBetweenIdleSurveys = absl::Minutes(1);  // inlined rows grow old
constexpr absl::Duration kLongestBetweenExpiries = absl::Hours(1);
constexpr absl::Duration kBeforeFirstOrphanScan = absl::Minutes(10);
constexpr absl::Duration kBetweenOrphanScans = absl::Hours(24);
// Looking for work takes at most one part in so many of a processor.
constexpr int kIdleFactor = 20;

// Snapshots and files go at most a tenth of their age late.
absl::Duration TimeBetweenExpiries(const Catalog& catalog) {
  absl::Duration time = kLongestBetweenExpiries;
  const absl::StatusOr<LakeOptions> options = LakeOptions::Read(catalog.Current());
  if (!options.ok()) return time;
  for (const char* const key : {"expire_older_than", "delete_older_than"}) {
    const auto age = options->Age(key, absl::Now()).value_or(std::nullopt);
    time = std::min(time, age.value_or(absl::InfiniteDuration()) / 10);
  }
  return time;
}

}  // namespace

Maintainer::Maintainer(Options options) : options_(std::move(options)), thread_([this] { Run(); }) {
  assert(!options_.worker_program.empty() && options_.catalogs != nullptr);
}

Maintainer::~Maintainer() {
  is_stopped_ = true;
  thread_.join();
}

void Maintainer::Maintain(Catalog* catalog, Schedule* schedule) {
  const absl::Time start = SteadyNow();
  const Csn csn = catalog->LatestState()->csn;
  const MaintenanceRequest request{
      .worker_program = options_.worker_program,
      .urgency = FoldPlanner::Urgency::kScheduled,
      .folds = csn != schedule->surveyed || start - schedule->surveyed_at > kBetweenIdleSurveys,
      .expires = start - schedule->last_expiry >= TimeBetweenExpiries(*catalog),
      .orphans = start < schedule->next_orphan_scan ? OrphanAction::kIgnore
                 : options_.deletes_orphans         ? OrphanAction::kDelete
                                                    : OrphanAction::kCount,
      .deadline = absl::Now() + kLongestRound,
      .is_cancelled = [&] { return is_stopped_ || !catalog->takes_commits(); }};
  const absl::StatusOr<std::vector<MaintenanceEvent>> events = MaintainLake(catalog, request);
  if (!events.ok() && !absl::IsCancelled(events.status())) {
    LogWarning(StrCat("maintenance of ", catalog->path(), ": ", MessageOf(events.status())));
  }
  if (request.folds) {
    schedule->surveyed = csn;
    schedule->surveyed_at = start;
  }
  if (request.expires) schedule->last_expiry = start;
  if (request.orphans != OrphanAction::kIgnore) {
    schedule->next_orphan_scan = start + kBetweenOrphanScans;
  }
  const absl::Time end = SteadyNow();
  absl::Duration searching = end - start;
  for (const MaintenanceEvent& event : events.value_or(std::vector<MaintenanceEvent>())) {
    searching -= event.took;
  }
  schedule->next_round = std::max(start + kBetweenRounds, end + kIdleFactor * searching);
}

void Maintainer::Run() {
  const ActorScope actor("maintenance");
  for (absl::Time next = SteadyNow(); !is_stopped_; absl::SleepFor(kBetweenStopChecks)) {
    if (SteadyNow() < next) continue;
    next = SteadyNow() + absl::Seconds(1);
    // A long job must not keep other lakes from being closed or reopened.
    std::vector<std::weak_ptr<Catalog>> lakes;
    for (const std::shared_ptr<Catalog>& catalog : options_.catalogs()) {
      if (catalog->main() != nullptr) continue;
      NoteExpiryByServer(*catalog);
      lakes.push_back(catalog);
    }
    for (const std::weak_ptr<Catalog>& lake : lakes) {
      const std::shared_ptr<Catalog> catalog = lake.lock();
      if (is_stopped_ || catalog == nullptr || !catalog->takes_commits() ||
          catalog->LatestState()->last_snapshot == 0) {
        continue;
      }
      const Schedule first = {.next_orphan_scan = SteadyNow() + kBeforeFirstOrphanScan};
      Schedule& schedule = schedules_.try_emplace(catalog->path(), first).first->second;
      if (SteadyNow() >= schedule.next_round) Maintain(catalog.get(), &schedule);
    }
  }
}

}  // namespace varve
