// Runs a server's background jobs (jobs.h) on each of its lakes, and owns what they have in common:
//
//   pause      A job that destroys does not start on a paused lake, and is canceled by a pause.
//   back-off   After a failure it waits, twice as long each time.
//   reports    A failure goes to the log, the journal and the lake's health, until it succeeds.
//   idleness   It knows when a lake that nobody uses has work again, so that it can be closed.
//
// Thread-safety: any thread. Ownership: keeps a catalog open only while a job runs on it.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/periodic_task.h"
#include "catalog/catalog.h"
#include "objects/data_bucket.h"
#include "server/job_schedules.h"

namespace varve {

struct JobRun {
  Catalog* catalog = nullptr;
  bool uses_storage = false;  // the lake is not catalog-only
  std::function<bool()> is_cancelled;
};

struct Job {
  std::string_view name;
  Lane lane = Lane::kCatalog;
  // From one start to the next. It is asked again after each commit.
  std::function<absl::Duration(const Catalog&)> period;
  // Asked after a run: how much longer it can wait if the lake is idle and does not change.
  std::function<absl::Duration(const Catalog&)> idle_period = [](const Catalog& /*catalog*/) {
    return absl::Hours(1);
  };
  absl::Duration first_delay;
  absl::Duration longest_back_off = absl::Minutes(10);
  bool destroys = false;
  bool needs_storage = false;  // it does not run on a catalog-only lake
  bool runs_on_followers = false;
  bool runs_at_stop = false;     // once more, on as many lakes as there is time for
  bool has_own_journal = false;  // it records its failures there itself
  std::function<absl::Status(const JobRun&)> run;
};

class JobRunner {
 public:
  struct LakeCatalog {
    std::string lake;
    std::shared_ptr<Catalog> catalog;
    bool uses_storage = false;
  };
  using Catalogs = std::function<std::vector<LakeCatalog>()>;

  // `catalogs` gives the mains that are open, and is called from several threads.
  JobRunner(std::vector<Job> jobs, Catalogs catalogs);
  ~JobRunner();
  JobRunner(const JobRunner&) = delete;
  JobRunner& operator=(const JobRunner&) = delete;

  // Looks for jobs that are due as soon as it can.
  void Wake();

 private:
  void RunLane(Lane lane);
  void RunAtStop();
  // Returns when the lane has work next if the lake is idle.
  absl::Time RunDueJobs(Lane lane, const LakeCatalog& lake, JobSchedules::OfLane* schedules);
  bool IsEnding(const Catalog& catalog) const;
  void RunIfDue(const Job& job, const LakeCatalog& lake, JobSchedule* schedule);
  absl::Status Run(const Job& job, const LakeCatalog& lake) const;

  const std::vector<Job> jobs_;
  const Catalogs catalogs_;
  std::atomic<bool> is_stopped_ = false;
  BucketBreaker buckets_;
  PeriodicTask bucket_probes_;
  std::array<PeriodicTask, kLanes> lanes_;
};

}  // namespace varve
