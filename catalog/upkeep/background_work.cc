#include "catalog/upkeep/background_work.h"

#include <algorithm>
#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {

void BackgroundWork::Report(std::string_view job, const absl::Status& outcome) {
  const bool is_harmless = absl::IsCancelled(outcome) || absl::IsAborted(outcome);
  const MutexLock lock(&mutex_);
  jobs_[std::string(job)] =
      is_harmless ? Job() : Job{.code = outcome.code(), .message = std::string(MessageOf(outcome))};
}

absl::Status BackgroundWork::Run(std::string_view job, absl::FunctionRef<absl::Status()> work) {
  {
    const MutexLock lock(&mutex_);
    jobs_[std::string(job)].running_since = absl::Now();
  }
  absl::Status outcome = work();
  Report(job, outcome);
  return outcome;
}

bool BackgroundWork::is_running() const {
  const MutexLock lock(&mutex_);
  return std::ranges::any_of(
      jobs_, [](const auto& job) { return job.second.running_since != absl::InfiniteFuture(); });
}

absl::Status BackgroundWork::Check(absl::Time now) const {
  const MutexLock lock(&mutex_);
  for (const auto& [name, job] : jobs_) {
    if (job.code != absl::StatusCode::kOk) {
      return absl::Status(job.code, StrCat(name, " failed: ", job.message));
    }
    if (now - job.running_since > kStalledAfter) {
      return absl::DeadlineExceededError(
          StrCat(name, " has been running for over ", absl::FormatDuration(kStalledAfter)));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
