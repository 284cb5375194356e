#include "server/job_schedules.h"

#include <algorithm>
#include <cassert>

#include "catalog/catalog_state.h"
#include "catalog/upkeep/background_work.h"

namespace varve {

absl::Time JobSchedule::NextStart(Csn csn, bool is_idle) const {
  if (!last_start.has_value() || back_off > absl::ZeroDuration()) return not_before;
  return *last_start + (is_idle && started_at == csn ? std::max(period, idle_period) : period);
}

void JobSchedules::RunPass(Lane lane, const Catalog& catalog,
                           absl::FunctionRef<absl::Time(OfLane*)> pass) {
  const auto index = static_cast<size_t>(lane);
  Pass seen{.csn = catalog.LatestState()->csn, .takes_commits = catalog.takes_commits()};
  const MonitorLock lock(&mutex_);
  if (is_suspended_) return;
  ++running_;
  seen.next_start = mutex_.Without([&] { return pass(&schedules_[index]); });
  last_passes_[index] = seen;
  if (--running_ == 0) mutex_.NotifyAll();
}

absl::Time JobSchedules::NextStart(const Catalog& catalog) const {
  const Csn csn = catalog.LatestState()->csn;
  const bool takes_commits = catalog.takes_commits();
  absl::Time first = absl::InfiniteFuture();
  const MonitorLock lock(&mutex_);
  for (const Pass& pass : last_passes_) {
    if (pass.csn != csn || pass.takes_commits != takes_commits) return absl::InfinitePast();
    first = std::min(first, pass.next_start);
  }
  return first;
}

void JobSchedules::Suspend() {
  const MonitorLock lock(&mutex_);
  is_suspended_ = true;
  while (running_ > 0) mutex_.Wait();
}

void JobSchedules::Resume(const Catalog& catalog) {
  const MonitorLock lock(&mutex_);
  assert(running_ == 0);
  for (const OfLane& of_lane : schedules_) {
    for (const auto& [job, schedule] : of_lane) {
      if (schedule.failure.empty() || !catalog.takes_commits()) continue;
      catalog.listener<BackgroundWork>().Report(job,
                                                absl::FailedPreconditionError(schedule.failure));
    }
  }
  is_suspended_ = false;
}

}  // namespace varve
