// What one round of maintenance has done. It also goes into the lake's journal.
//
// Thread-safety: any thread.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/mutex.h"
#include "maintenance/journal.h"

namespace varve {

class RoundEvents {
 public:
  RoundEvents(MaintenanceJournal* journal, std::function<bool()> is_cancelled)
      : journal_(*journal), is_cancelled_(std::move(is_cancelled)) {}

  // Records the outcome, unless there was nothing to do. Aborted counts as postponed.
  absl::Status Do(MaintenanceAction action, const std::string& table,
                  absl::FunctionRef<absl::Status(MaintenanceEvent*)> work);
  std::vector<MaintenanceEvent> Take();

 private:
  MaintenanceJournal& journal_;
  const std::function<bool()> is_cancelled_;
  Mutex mutex_;
  std::vector<MaintenanceEvent> events_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
