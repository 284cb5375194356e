// How the jobs that run in the background for a catalog have fared, for the server's health.
//
// Thread-safety: any thread. Ownership: of the catalog (Catalog::listener).
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "catalog/commit_listener.h"

namespace varve {

class BackgroundWork : public CommitListener {
 public:
  static constexpr absl::Duration kStalledAfter = absl::Hours(1);

  // A failure stands until the job's next report. To be cancelled or to lose a race is none.
  void Report(std::string_view job, const absl::Status& outcome);
  // Runs the job, and reports and returns its outcome.
  absl::Status Run(std::string_view job, absl::FunctionRef<absl::Status()> work);

  // An error that names a job which has failed, or has run for longer than kStalledAfter.
  absl::Status Check(absl::Time now) const;
  bool is_running() const;

 private:
  struct Job {
    // Not a Status: ThreadSanitizer cannot see the reference count of one that threads share.
    absl::StatusCode code = absl::StatusCode::kOk;
    std::string message;
    absl::Time running_since = absl::InfiniteFuture();
  };

  mutable Mutex mutex_;
  std::map<std::string, Job, std::less<>> jobs_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
