// When each background job (job_runner.h) runs next on one catalog, and so when it must be open.
//
// Thread-safety: any thread; the schedules of a lane belong to its pass. Ownership: of the catalog
// (Catalog::listener). Times are by SteadyNow.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "base/monitor.h"
#include "catalog/catalog.h"
#include "catalog/lasting_listener.h"

namespace varve {

// The jobs of a lane follow each other.
enum class Lane : uint8_t { kCatalog, kFiles, kWatch, kSweeps };
inline constexpr size_t kLanes = 4;

// Of one job.
struct JobSchedule {
  std::optional<absl::Time> last_start;
  Csn started_at = 0;
  absl::Time not_before;
  absl::Duration period;
  absl::Duration idle_period;
  Csn period_read_at = 0;
  absl::Duration back_off;  // zero: the last run has not failed
  std::string failure;

  absl::Time NextStart(Csn csn, bool is_idle) const;
};

class JobSchedules : public LastingListener {
 public:
  using OfLane = std::map<std::string_view, JobSchedule>;  // by the job's name

  // Calls `pass`, unless the jobs are suspended. It returns the lane's next start on an idle lake.
  void RunPass(Lane lane, const Catalog& catalog, absl::FunctionRef<absl::Time(OfLane*)> pass);
  // The first of all lanes. In the past if one has not yet seen the catalog as it is now.
  absl::Time NextStart(const Catalog& catalog) const;

  bool is_idle() const { return is_idle_; }
  void SetIdle(bool is_idle) { is_idle_ = is_idle; }

  // Cancels the jobs that run, and waits for them.
  void Suspend();
  bool is_suspended() const { return is_suspended_; }
  // Also reports the failures that still stand to the catalog, which is a new one.
  void Resume(const Catalog& catalog);

 private:
  struct Pass {
    Csn csn = 0;
    bool takes_commits = false;
    absl::Time next_start = absl::InfinitePast();
  };

  std::array<OfLane, kLanes> schedules_;
  std::atomic<bool> is_idle_ = false;
  std::atomic<bool> is_suspended_ = false;

  mutable Monitor mutex_;
  std::array<Pass, kLanes> last_passes_ ABSL_GUARDED_BY(mutex_);
  int running_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace varve
