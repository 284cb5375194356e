// Runs a server's background jobs (jobs.h) on each of its lakes, and owns what they have in common:
//
//   pause      A job that destroys does not start on a paused lake, and is canceled by a pause.
//   back-off   After a failure it waits, twice as long each time.
//   reports    A failure goes to the log, the journal and the lake's health, until it succeeds.
//
// Thread-safety: any thread. Ownership: owns a thread for each lane, and keeps a catalog open only
// while a job runs on it.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/periodic_task.h"
#include "catalog/catalog.h"

namespace varve {

// The jobs of a lane follow each other.
enum class Lane : uint8_t { kCatalog, kFiles, kWatch };

struct JobRun {
  Catalog* catalog = nullptr;
  std::function<bool()> is_cancelled;
};

struct Job {
  std::string_view name;
  Lane lane = Lane::kCatalog;
  // From one start to the next. It is asked again after each commit.
  std::function<absl::Duration(const Catalog&)> period;
  absl::Duration first_delay;
  absl::Duration longest_back_off = absl::Minutes(10);
  bool destroys = false;
  bool runs_on_followers = false;
  bool runs_at_stop = false;     // once more, on as many lakes as there is time for
  bool has_own_journal = false;  // it records its failures there itself
  std::function<absl::Status(const JobRun&)> run;
};

class JobRunner {
 public:
  using Catalogs = std::function<std::vector<std::shared_ptr<Catalog>>()>;

  // `catalogs` gives the mains that are open, and is called from several threads.
  JobRunner(std::vector<Job> jobs, Catalogs catalogs);
  ~JobRunner();
  JobRunner(const JobRunner&) = delete;
  JobRunner& operator=(const JobRunner&) = delete;

 private:
  struct Schedule;

  void RunLane(Lane lane);
  void RunAtStop() const;
  void RunIfDue(const Job& job, Catalog* catalog, Schedule* schedule);
  absl::Status Run(const Job& job, Catalog* catalog) const;

  const std::vector<Job> jobs_;
  const Catalogs catalogs_;
  std::atomic<bool> is_stopped_ = false;
  std::array<PeriodicTask, 3> lanes_;
};

}  // namespace varve
