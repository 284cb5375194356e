#include "server/job_runner.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <string>
#include <utility>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/log_scope.h"
#include "base/mutex.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "catalog/actor.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_listener.h"
#include "catalog/upkeep/background_work.h"
#include "maintenance/journal.h"
#include "maintenance/policy.h"

namespace varve {
namespace {

// How often each lane looks for jobs that are due.
constexpr std::array<absl::Duration, kLanes> kLaneTicks = {
    absl::Seconds(1), absl::Seconds(1), absl::Milliseconds(200), absl::Milliseconds(250)};
constexpr absl::Duration kFirstBackOff = absl::Seconds(5);
constexpr absl::Duration kBetweenBucketProbes = absl::Seconds(1);
constexpr absl::Duration kTimeToCleanUp = absl::Seconds(1);  // of a cancelled job
constexpr absl::Duration kTimeAtStop = absl::Seconds(2);

// Reads the lake's options only when one of them may have changed.
class PauseState : public CommitListener {
 public:
  bool IsPaused(const Catalog& catalog) {
    const Csn csn = catalog.LatestState()->csn;
    const MutexLock lock(&mutex_);
    if (std::exchange(read_at_, csn) != csn) is_paused_ = IsMaintenancePaused(catalog);
    return is_paused_;
  }

 private:
  Mutex mutex_;
  Csn read_at_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_paused_ ABSL_GUARDED_BY(mutex_) = false;
};

bool IsHeldByPause(const Job& job, const Catalog& catalog) {
  return job.destroys && catalog.listener<PauseState>().IsPaused(catalog);
}

bool RunsOn(const Job& job, const JobRunner::LakeCatalog& lake) {
  return (job.runs_on_followers || lake.catalog->takes_commits()) &&
         (!job.needs_storage || lake.uses_storage);
}

}  // namespace

JobRunner::JobRunner(std::vector<Job> jobs, Catalogs catalogs)
    : jobs_(std::move(jobs)), catalogs_(std::move(catalogs)) {
  assert(std::ranges::all_of(jobs_, [](const Job& job) { return job.period && job.run; }));
  bucket_probes_.Start("probing buckets", kBetweenBucketProbes, [this] {
    buckets_.ProbeAll();
    return absl::OkStatus();
  });
  for (size_t lane = 0; lane < lanes_.size(); ++lane) {
    lanes_[lane].Start("running background jobs", kLaneTicks[lane], [this, lane] {
      RunLane(static_cast<Lane>(lane));
      return absl::OkStatus();
    });
  }
}

JobRunner::~JobRunner() {
  is_stopped_ = true;
  buckets_.SetDeadline(SteadyNow() + kTimeToCleanUp);
  for (PeriodicTask& lane : lanes_) lane.Stop();
  bucket_probes_.Stop();
  RunAtStop();
}

void JobRunner::RunAtStop() {
  const BucketBreaker::Scope breaker(&buckets_);
  const absl::Time deadline = SteadyNow() + kTimeAtStop;
  buckets_.SetDeadline(deadline);
  const auto is_late = [deadline] { return SteadyNow() >= deadline; };
  for (const auto& lake : catalogs_()) {
    Catalog* const catalog = lake.catalog.get();
    for (const Job& job : jobs_) {
      if (!job.runs_at_stop || !RunsOn(job, lake) || is_late()) continue;
      const absl::Status status =
          job.run({.catalog = catalog, .uses_storage = lake.uses_storage, .is_cancelled = is_late});
      if (!status.ok())
        LogWarning(StrCat(job.name, " of ", catalog->path(), ": ", MessageOf(status)));
    }
  }
}

void JobRunner::Wake() {
  for (PeriodicTask& lane : lanes_) lane.Wake();
}

void JobRunner::RunLane(Lane lane) {
  const BucketBreaker::Scope breaker(&buckets_);
  // A long job must not keep other lakes from being closed or reopened.
  std::vector<LakeCatalog> lakes = catalogs_();
  std::vector<std::weak_ptr<Catalog>> listed;
  listed.reserve(lakes.size());
  for (LakeCatalog& lake : lakes) listed.emplace_back(std::exchange(lake.catalog, nullptr));
  for (size_t i = 0; i < lakes.size(); ++i) {
    LakeCatalog lake = std::move(lakes[i]);
    lake.catalog = listed[i].lock();
    if (lake.catalog == nullptr) continue;
    const LogScope scope(&lake.lake);
    lake.catalog->listener<JobSchedules>().RunPass(
        lane, *lake.catalog,
        [&](JobSchedules::OfLane* schedules) { return RunDueJobs(lane, lake, schedules); });
  }
}

absl::Time JobRunner::RunDueJobs(Lane lane, const LakeCatalog& lake,
                                 JobSchedules::OfLane* schedules) {
  Catalog* const catalog = lake.catalog.get();
  absl::Time next = absl::InfiniteFuture();
  for (const Job& job : jobs_) {
    if (job.lane != lane || !RunsOn(job, lake)) continue;
    const auto [schedule, is_new] = schedules->try_emplace(job.name);
    if (is_new) schedule->second.not_before = SteadyNow() + job.first_delay;
    if (IsHeldByPause(job, *catalog)) continue;
    RunIfDue(job, lake, &schedule->second);
    next =
        std::min(next, schedule->second.NextStart(catalog->LatestState()->csn, /*is_idle=*/true));
  }
  return next;
}

bool JobRunner::IsEnding(const Catalog& catalog) const {
  return is_stopped_ || catalog.listener<JobSchedules>().is_suspended();
}

void JobRunner::RunIfDue(const Job& job, const LakeCatalog& lake, JobSchedule* schedule) {
  Catalog* const catalog = lake.catalog.get();
  const absl::Time start = SteadyNow();
  const Csn csn = catalog->LatestState()->csn;
  if (std::exchange(schedule->period_read_at, csn) != csn) schedule->period = job.period(*catalog);
  if (start < schedule->NextStart(csn, catalog->listener<JobSchedules>().is_idle()) ||
      IsEnding(*catalog)) {
    return;
  }
  schedule->last_start = start;
  schedule->started_at = csn;
  const absl::Status status = Run(job, lake);
  schedule->period = job.period(*catalog);
  schedule->idle_period = SteadyNow() - start + job.idle_period(*catalog);
  if (status.ok()) {
    schedule->back_off = absl::ZeroDuration();
    schedule->failure.clear();
    return;
  }
  // After a pause or a lost race, the rest of the work follows soon.
  const bool has_failed = !absl::IsCancelled(status) && !absl::IsAborted(status);
  schedule->back_off =
      std::min(std::max(kFirstBackOff, has_failed ? 2 * schedule->back_off : absl::ZeroDuration()),
               job.longest_back_off);
  schedule->not_before = SteadyNow() + schedule->back_off;
  const std::string failure(MessageOf(status));
  if (!has_failed || std::exchange(schedule->failure, failure) == failure) return;
  LogWarning(StrCat(job.name, " of ", catalog->path(), ": ", failure));
  if (job.has_own_journal) return;
  catalog->listener<MaintenanceJournal>().Record({.time = absl::Now(),
                                                  .took = SteadyNow() - start,
                                                  .action = MaintenanceAction::kUpkeep,
                                                  .outcome = MaintenanceOutcome::kFailed,
                                                  .detail = StrCat(job.name, ": ", failure)});
}

absl::Status JobRunner::Run(const Job& job, const LakeCatalog& lake) const {
  Catalog* const catalog = lake.catalog.get();
  std::optional<ActorScope> actor;
  if (job.lane == Lane::kFiles) actor.emplace("maintenance");
  const JobRun run{.catalog = catalog, .uses_storage = lake.uses_storage, .is_cancelled = [&] {
                     return IsEnding(*catalog) || !RunsOn(job, lake) ||
                            IsHeldByPause(job, *catalog);
                   }};
  return catalog->listener<BackgroundWork>().Run(job.name, [&] {
    const absl::Status status = job.run(run);
    return !status.ok() && run.is_cancelled() ? absl::CancelledError(status.message()) : status;
  });
}

}  // namespace varve
