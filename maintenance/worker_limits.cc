#include "maintenance/worker_limits.h"

#include <unistd.h>

#include <filesystem>
#include <iterator>
#include <list>
#include <system_error>
#include <utility>

#include "absl/time/clock.h"
#include "base/mutex.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

struct WorkerPool {
  Mutex mutex;
  WorkerLimits limits ABSL_GUARDED_BY(mutex);
  std::list<char> queue ABSL_GUARDED_BY(mutex);  // the folds that run, then those that wait
};

WorkerPool& TheWorkerPool() {
  static auto& pool = *new WorkerPool;
  return pool;
}

}  // namespace

absl::Status CheckWorkerLimits(const WorkerLimits& limits) {
  constexpr int64_t kLeastMemoryMb = 384;
  constexpr int64_t kLeastScratchMb = 16;
  constexpr int64_t kMostFolds = 64;
  if (limits.memory_bytes < kLeastMemoryMb << 20 || limits.scratch_bytes < kLeastScratchMb << 20) {
    return absl::InvalidArgumentError(StrCat("a worker needs at least ", kLeastMemoryMb,
                                             " MB of memory and ", kLeastScratchMb,
                                             " MB of scratch space"));
  }
  if (limits.folds < 1 || limits.folds > kMostFolds) {
    return absl::InvalidArgumentError(StrCat("the number of workers is from 1 to ", kMostFolds));
  }
  std::error_code error;
  if (!limits.scratch.empty() && (!std::filesystem::is_directory(limits.scratch, error) ||
                                  ::access(limits.scratch.c_str(), W_OK | X_OK) != 0)) {
    return absl::InvalidArgumentError(
        StrCat("the workers' scratch folder '", limits.scratch, "' is no writable directory"));
  }
  return absl::OkStatus();
}

absl::Status SetWorkerLimits(WorkerLimits limits) {
  VARVE_RETURN_IF_ERROR(CheckWorkerLimits(limits));
  WorkerPool& pool = TheWorkerPool();
  const MutexLock lock(&pool.mutex);
  pool.limits = std::move(limits);
  return absl::OkStatus();
}

WorkerLimits CurrentWorkerLimits() {
  WorkerPool& pool = TheWorkerPool();
  const MutexLock lock(&pool.mutex);
  return pool.limits;
}

FoldSlot AcquireFoldSlot(const std::function<bool()>& is_cancelled) {
  constexpr absl::Duration kBetweenTries = absl::Milliseconds(20);
  WorkerPool& pool = TheWorkerPool();
  const auto place = [&pool] {
    const MutexLock lock(&pool.mutex);
    return pool.queue.emplace(pool.queue.end());
  }();
  FoldSlot slot(&pool, [&pool, place](const void*) {
    const MutexLock lock(&pool.mutex);
    pool.queue.erase(place);
  });
  const auto has_turn = [&] {
    const MutexLock lock(&pool.mutex);
    return std::distance(pool.queue.begin(), place) < pool.limits.folds;
  };
  while (!has_turn()) {
    if (is_cancelled()) return nullptr;
    absl::SleepFor(kBetweenTries);
  }
  return slot;
}

}  // namespace varve
