#include "maintenance/fold_runner.h"

#include <algorithm>
#include <cassert>
#include <thread>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_listener.h"
#include "maintenance/tables_in_merge.h"
#include "objects/data_bucket.h"

namespace varve {
namespace {

constexpr absl::Duration kAfterFoldFailure = absl::Minutes(1);
// Its time went into timeouts, which the circuit breaker spares the next attempt.
constexpr absl::Duration kAfterStoreOutage = absl::Seconds(10);
// So many files do not fail for reasons of their own.
constexpr int kMostLoneFailures = 8;
// For so long, a fold waits for a gap between the long transactions of sessions that may only read.
constexpr absl::Duration kPatienceWithSessions = absl::Minutes(5);

struct WaitingFold {
  std::unique_ptr<FoldJob> job;
  std::string table;  // its name
};

struct WaitingFolds : CommitListener {
  Mutex mutex;
  std::vector<WaitingFold> folds ABSL_GUARDED_BY(mutex);
  std::map<int64_t, absl::Time> without_gap_since ABSL_GUARDED_BY(mutex);  // by table

  void Add(WaitingFold fold) {
    fold.job->Suspend();
    const MutexLock lock(&mutex);
    folds.push_back(std::move(fold));
  }
  std::vector<WaitingFold> TakeAll() {
    const MutexLock lock(&mutex);
    return std::exchange(folds, {});
  }
};

MaintenanceAction ActionOf(const FoldPlan& plan) {
  return plan.cut.has_value() ? MaintenanceAction::kCut
         : plan.only_deletes  ? MaintenanceAction::kMoveDeletes
                              : MaintenanceAction::kFold;
}

bool YieldsToMerge(const Catalog& catalog, const FoldPlan& plan) {
  return plan.is_scheduled && catalog.listener<TablesInMerge>().Contains(plan.table);
}

absl::Status WriterStaysInTransaction() {
  return absl::AbortedError("a writer of the table stays in a transaction");
}

}  // namespace

bool HasWaitingFolds(const Catalog& catalog) {
  auto& waiting = catalog.listener<WaitingFolds>();
  const MutexLock lock(&waiting.mutex);
  return !waiting.folds.empty();
}

absl::StatusOr<bool> FoldRunner::Publish(FoldJob* job) {
  const MutexLock one_at_a_time(&publication_);
  const bool is_scheduled = request_.urgency == FoldPlanner::Urgency::kScheduled;
  auto& waiting = catalog_.listener<WaitingFolds>();
  VARVE_ASSIGN_OR_RETURN(const bool had_gap,
                         job->Publish(is_scheduled, absl::InfiniteFuture(), request_.is_cancelled));
  absl::Time spares_until;
  {
    const MutexLock lock(&waiting.mutex);
    const auto since = waiting.without_gap_since.try_emplace(job->plan().table, absl::Now()).first;
    spares_until = since->second + kPatienceWithSessions;
    if (had_gap) waiting.without_gap_since.erase(since);
  }
  if (had_gap || absl::Now() < spares_until) return had_gap;
  return job->Publish(is_scheduled, spares_until, request_.is_cancelled);
}

absl::Status FoldRunner::ResumeWaiting(const std::optional<std::set<int64_t>>& tables) {
  if (!HasWaitingFolds(catalog_)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const LakeOptions options, LakeOptions::Read(catalog_.Current()));
  auto& waiting = catalog_.listener<WaitingFolds>();
  for (WaitingFold& fold : waiting.TakeAll()) {
    const FoldPlan& plan = fold.job->plan();
    const absl::StatusOr<TablePolicy> policy = options.PolicyOf(plan.table, plan.schema);
    if (!policy.ok() || policy->is_paused || policy->is_exempt) {
      fold.job->Discard();
      continue;
    }
    bool waits = tables.has_value() ? !tables->contains(plan.table) : YieldsToMerge(catalog_, plan);
    const auto publish = [&](MaintenanceEvent* event) -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(const bool is_committed, Publish(fold.job.get()));
      waits = !is_committed;
      fold.job->Describe(event);
      return absl::OkStatus();
    };
    if (!waits) events_.Do(ActionOf(plan), fold.table, publish).IgnoreError();
    if (!waits) continue;
    StopTable(plan.table);
    waiting.Add(std::move(fold));
  }
  return absl::OkStatus();
}

void FoldRunner::StopTable(int64_t table) {
  const MutexLock lock(&mutex_);
  stopped_.insert(table);
}

void FoldRunner::PushFront(FoldPlan plan, const Task& parent) {
  const MutexLock lock(&mutex_);
  if (plan.inputs() > 0) tasks_.push_front({std::move(plan), parent.table, parent.is_first});
}

std::optional<FoldRunner::Task> FoldRunner::TakeTask() {
  if (request_.is_cancelled()) return std::nullopt;
  const MutexLock lock(&mutex_);
  while (!tasks_.empty()) {
    Task task = std::move(tasks_.front());
    tasks_.pop_front();
    if (!stopped_.contains(task.plan.table) && !YieldsToMerge(catalog_, task.plan) &&
        (task.is_first || absl::Now() <= request_.deadline)) {
      return task;
    }
  }
  return std::nullopt;
}

absl::Status FoldRunner::SplitOrSetAside(const Task& task, FoldJob* job,
                                         const absl::Status& failure) {
  if (task.plan.inputs() == 1) return job->SetAside(failure);
  if (absl::IsResourceExhausted(failure) && !task.plan.only_deletes) {
    catalog_.listener<MaintenanceJournal>().LimitJobBytes(task.plan.table, job->input_bytes() / 2);
  }
  FoldPlan first = task.plan;
  FoldPlan second = task.plan;
  const auto half = static_cast<std::ptrdiff_t>(task.plan.inputs() / 2);
  first.inlined.reset();
  first.files.erase(first.files.begin() + half, first.files.end());
  second.files.erase(second.files.begin(), second.files.begin() + half);
  PushFront(std::move(second), task);
  PushFront(std::move(first), task);
  return absl::AbortedError(StrCat("the job is split: ", MessageOf(failure)));
}

// Leaves `job` null if it waits.
absl::Status FoldRunner::WriteAndPublish(const Task& task, std::unique_ptr<FoldJob>* job,
                                         MaintenanceEvent* event) {
  FoldJob& fold = **job;
  const absl::Status written = fold.Write(request_.worker_program, request_.is_cancelled);
  if (fold.blames_inputs() && !task.plan.cut.has_value())
    return SplitOrSetAside(task, &fold, written);
  PushFront(fold.deferred(), task);
  if (!written.ok() || !fold.has_outputs()) return written;
  if (YieldsToMerge(catalog_, task.plan)) {
    fold.Discard();
    return absl::AbortedError("a merge or an undo is comparing the rows of the table");
  }
  const absl::StatusOr<bool> is_committed = Publish(&fold);
  fold.Describe(event);
  VARVE_RETURN_IF_ERROR(is_committed.status());
  if (*is_committed) {
    const MutexLock lock(&mutex_);
    failures_.erase(task.plan.table);
    has_committed_ = true;
    return absl::OkStatus();
  }
  if (!task.plan.is_scheduled) {
    fold.Discard();
    return WriterStaysInTransaction();
  }
  StopTable(task.plan.table);
  catalog_.listener<WaitingFolds>().Add({std::move(*job), task.table});
  return WriterStaysInTransaction();
}

void FoldRunner::RunTask(const Task& task) {
  const absl::Time start = absl::Now();
  auto job = std::make_unique<FoldJob>(&catalog_, task.plan);
  const absl::Status status =
      events_.Do(ActionOf(task.plan), task.table,
                 [&](MaintenanceEvent* event) { return WriteAndPublish(task, &job, event); });
  if (status.ok() || absl::IsAborted(status) || request_.is_cancelled() ||
      (job->has_rejected_inputs() && !job->has_outputs())) {
    return;
  }
  if (job->blames_inputs()) {
    const MutexLock lock(&mutex_);
    if (++failures_[task.plan.table] < kMostLoneFailures) return;
  }
  const absl::Duration pause = absl::IsUnavailable(status)
                                   ? kAfterStoreOutage
                                   : std::max(kAfterFoldFailure, 10 * (absl::Now() - start));
  catalog_.listener<MaintenanceJournal>().Postpone(
      task.plan.table, "", std::string(MessageOf(status)), absl::Now() + pause);
  StopTable(task.plan.table);
}

bool FoldRunner::Run(std::vector<TableHealth> tables) {
  int64_t threads = 0;
  {
    const MutexLock lock(&mutex_);
    has_committed_ = false;
    for (size_t turn = 0; !tables.empty(); ++turn) {
      std::erase_if(tables, [&](const TableHealth& table) { return table.jobs.size() <= turn; });
      for (TableHealth& table : tables) {
        tasks_.push_back({std::move(table.jobs[turn]), PathText(table.table.path), turn == 0});
      }
    }
    threads = std::min<int64_t>(CurrentWorkerLimits().folds, std::ssize(tasks_));
  }
  const auto work = [this] {
    while (const std::optional<Task> task = TakeTask()) RunTask(*task);
  };
  {
    std::vector<std::jthread> others;
    while (std::ssize(others) + 1 < threads) {
      others.emplace_back([&work, breaker = BucketBreaker::OfThread()] {
        const BucketBreaker::Scope scope(breaker);
        work();
      });
    }
    work();
  }
  const MutexLock lock(&mutex_);
  return has_committed_;
}

absl::Status FoldRunner::RunCut(FoldPlan plan, const std::string& table) {
  assert(plan.cut.has_value());
  const Task task{.plan = std::move(plan), .table = table};
  auto job = std::make_unique<FoldJob>(&catalog_, task.plan);
  return events_.Do(MaintenanceAction::kCut, table,
                    [&](MaintenanceEvent* event) { return WriteAndPublish(task, &job, event); });
}

}  // namespace varve
