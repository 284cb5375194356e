#include "maintenance/parallel_transfer.h"

#include <algorithm>
#include <atomic>
#include <cassert>
#include <thread>
#include <vector>

#include "base/status.h"
#include "base/steady_time.h"
#include "objects/data_bucket.h"

namespace varve {

absl::Status TransferInParallel(const std::string& data_path, size_t count, absl::Duration limit,
                                absl::FunctionRef<absl::Status(DataFolder*, size_t)> transfer) {
  assert(limit > absl::ZeroDuration());
  constexpr size_t kMostThreads = 16;
  const absl::Time deadline = SteadyNow() + limit;
  std::atomic<size_t> next = 0;
  const auto work = [&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const auto folder, DataFolder::Open(data_path, OpenDataBucket));
    for (size_t i = next++; i < count; i = next++) {
      if (SteadyNow() > deadline) return absl::DeadlineExceededError("the storage is too slow");
      VARVE_RETURN_IF_ERROR(transfer(folder.get(), i));
    }
    return absl::OkStatus();
  };
  std::vector<absl::Status> outcomes(std::min(count, kMostThreads));
  std::vector<std::jthread> threads;
  threads.reserve(outcomes.size());
  for (size_t i = 1; i < outcomes.size(); ++i) {
    threads.emplace_back([&, i] { outcomes[i] = work(); });
  }
  if (!outcomes.empty()) outcomes.front() = work();
  threads.clear();
  const auto failure = std::ranges::find_if_not(outcomes, &absl::Status::ok);
  return failure == outcomes.end() ? absl::OkStatus() : *failure;
}

}  // namespace varve
