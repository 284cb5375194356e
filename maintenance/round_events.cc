#include "maintenance/round_events.h"

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {

absl::Status RoundEvents::Do(MaintenanceAction action, const std::string& table,
                             absl::FunctionRef<absl::Status(MaintenanceEvent*)> work) {
  MaintenanceEvent event{.time = absl::Now(), .action = action, .table = table};
  absl::Status status = work(&event);
  const bool has_done_nothing = status.ok() && event.detail.empty() && event.files_removed == 0;
  if (has_done_nothing || is_cancelled_()) return status;
  event.took = absl::Now() - event.time;
  if (!status.ok()) {
    event.outcome =
        absl::IsAborted(status) ? MaintenanceOutcome::kPostponed : MaintenanceOutcome::kFailed;
    event.detail = MessageOf(status);
  }
  journal_.Record(event);
  const MutexLock lock(&mutex_);
  events_.push_back(std::move(event));
  return status;
}

std::vector<MaintenanceEvent> RoundEvents::Take() {
  const MutexLock lock(&mutex_);
  return std::move(events_);
}

}  // namespace varve
