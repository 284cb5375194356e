#include "base/periodic_task.h"

#include <pthread.h>

#include <cassert>
#include <list>
#include <map>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "base/log.h"
#include "base/log_scope.h"
#include "base/monitor.h"
#include "base/strings.h"

namespace varve {

struct PeriodicTask::Task {
  void Run() {
    const LogScope scope(&lake);
    const absl::Status status = work();
    std::string failure(MessageOf(status));
    if (!status.ok() && failure != last_failure) LogWarning(StrCat(doing, ": ", failure));
    last_failure = std::move(failure);
  }

  Scheduler* scheduler = nullptr;
  std::string doing;
  std::string lake;  // of the LogScope in which it was started
  absl::Duration period;
  std::function<absl::Status()> work;
  std::string last_failure;

  // Guarded by the scheduler's mutex.
  std::optional<std::multimap<absl::Time, Task*>::iterator> queued;
  bool is_running = false;
  bool is_woken = false;
  bool is_stopped = false;
};

class PeriodicTask::Scheduler {
 public:
  // A forked child has none of its parent's threads, so it gets a scheduler of its own.
  static Scheduler* OfProcess() {
    static Scheduler* scheduler = [] {
      pthread_atfork(nullptr, nullptr, [] { scheduler = new Scheduler; });
      return new Scheduler;
    }();
    return scheduler;
  }

  void Add(Task* task) {
    const MonitorLock lock(&mutex_);
    assert(!task->queued.has_value() && !task->is_running);
    if (task->is_stopped) return;
    if (waiting_ == 0) StartThread();
    ++tasks_;
    Enqueue(task, SteadyNow());
  }

  void Wake(Task* task) {
    const MonitorLock lock(&mutex_);
    task->is_woken = task->is_running;
    if (!task->queued.has_value()) return;
    queue_.erase(*task->queued);
    Enqueue(task, SteadyNow());
  }

  // No thread outlives the last task.
  void Remove(Task* task) {
    const MonitorLock lock(&mutex_);
    if (!std::exchange(task->is_stopped, true) && (task->is_running || task->queued.has_value())) {
      if (task->queued.has_value()) queue_.erase(*std::exchange(task->queued, std::nullopt));
      while (task->is_running) mutex_.Wait();
      if (--tasks_ == 0) mutex_.NotifyAll();
      while (tasks_ == 0 && !threads_.empty()) mutex_.Wait();
      JoinEnded();
    }
    while (task->is_running) mutex_.Wait();
  }

 private:
  using Threads = std::list<std::thread>;
  static constexpr int kMostWaiting = 3;

  void Enqueue(Task* task, absl::Time time) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    task->queued = queue_.emplace(time, task);
    if (*task->queued == queue_.begin()) mutex_.NotifyAll();
  }

  void JoinEnded() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    for (std::thread& thread : std::exchange(ended_, {})) thread.join();
  }

  void StartThread() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    JoinEnded();
    Threads started(1);
    started.front() = std::thread([this, self = started.begin()] { Serve(self); });
    threads_.splice(threads_.end(), started);
    ++waiting_;
  }

  void Serve(Threads::iterator self) {
    const MonitorLock lock(&mutex_);
    while (tasks_ > 0) {
      const absl::Time now = SteadyNow();
      const absl::Time next = queue_.empty() ? absl::InfiniteFuture() : queue_.begin()->first;
      if (next <= now) {
        RunFirst(now);
      } else if (waiting_ > kMostWaiting) {
        break;
      } else {
        mutex_.Wait(next - now);
      }
    }
    --waiting_;
    ended_.splice(ended_.end(), threads_, self);
    mutex_.NotifyAll();
  }

  void RunFirst(absl::Time now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    Task* const task = queue_.extract(queue_.begin()).mapped();
    task->queued.reset();
    task->is_running = true;
    try {
      if (--waiting_ == 0 && tasks_ > std::ssize(threads_)) StartThread();
    } catch (const std::system_error&) {
      LogDebug("cannot start a thread: background tasks wait for each other");
    }
    mutex_.Without([task] { task->Run(); });
    ++waiting_;
    task->is_running = false;
    if (task->is_stopped) {
      mutex_.NotifyAll();
    } else {
      Enqueue(task, std::exchange(task->is_woken, false) ? SteadyNow() : now + task->period);
    }
  }

  Monitor mutex_;
  std::multimap<absl::Time, Task*> queue_ ABSL_GUARDED_BY(mutex_);  // by SteadyNow
  Threads threads_ ABSL_GUARDED_BY(mutex_);
  Threads ended_ ABSL_GUARDED_BY(mutex_);
  int tasks_ ABSL_GUARDED_BY(mutex_) = 0;
  int waiting_ ABSL_GUARDED_BY(mutex_) = 0;  // threads that run no task
};

PeriodicTask::PeriodicTask() : task_(new Task{.scheduler = Scheduler::OfProcess()}) {}

PeriodicTask::~PeriodicTask() {
  Stop();
}

void PeriodicTask::Start(std::string doing, absl::Duration period,
                         std::function<absl::Status()> work) {
  task_->doing = std::move(doing);
  task_->lake = LogScope::Lake();
  task_->period = period;
  task_->work = std::move(work);
  task_->scheduler->Add(task_.get());
}

void PeriodicTask::Wake() {
  task_->scheduler->Wake(task_.get());
}

void PeriodicTask::Stop() {
  task_->scheduler->Remove(task_.get());
}

}  // namespace varve
