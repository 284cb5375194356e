// Runs the folds of a round: side by side, split where they fail, and kept where they must wait.
//
// Thread-safety: one thread, which starts others. Requires: MaintenanceJournal::BeginRun.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "maintenance/fold.h"
#include "maintenance/maintenance.h"
#include "maintenance/round_events.h"

namespace varve {

// Whether outputs of the schedule wait for their commit.
bool HasWaitingFolds(const Catalog& catalog);

class FoldRunner {
 public:
  // Borrows all.
  FoldRunner(Catalog* catalog, const MaintenanceRequest* request, RoundEvents* events)
      : catalog_(*catalog), request_(*request), events_(*events) {}

  // Tries to commit the waiting outputs of these tables; nullopt: of all.
  absl::Status ResumeWaiting(const std::optional<std::set<int64_t>>& tables);
  // Takes the tables in turns, so that a large backlog keeps no other table waiting. Returns
  // whether a job was committed.
  bool Run(std::vector<TableHealth> tables);
  absl::Status RunCut(FoldPlan plan, const std::string& table);

 private:
  struct Task {
    FoldPlan plan;
    std::string table;      // its name
    bool is_first = false;  // of its table
  };

  std::optional<Task> TakeTask();
  void RunTask(const Task& task);
  absl::Status WriteAndPublish(const Task& task, std::unique_ptr<FoldJob>* job,
                               MaintenanceEvent* event);
  absl::StatusOr<bool> Publish(FoldJob* job);
  absl::Status SplitOrSetAside(const Task& task, FoldJob* job, const absl::Status& failure);
  void PushFront(FoldPlan plan, const Task& parent);
  void StopTable(int64_t table);

  Catalog& catalog_;
  const MaintenanceRequest& request_;
  RoundEvents& events_;
  Mutex publication_;  // a lake has one gate
  Mutex mutex_;
  std::deque<Task> tasks_ ABSL_GUARDED_BY(mutex_);
  std::set<int64_t> stopped_ ABSL_GUARDED_BY(mutex_);  // tables
  // By table: the inputs that have failed alone since a job last succeeded.
  std::map<int64_t, int> failures_ ABSL_GUARDED_BY(mutex_);
  bool has_committed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace varve
