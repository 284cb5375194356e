#include "objects/together.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <thread>
#include <vector>

#include "objects/data_bucket.h"

namespace varve {

absl::Status RunTogether(size_t count, const std::function<absl::Status(size_t)>& work,
                         size_t at_once) {
  std::atomic<size_t> next = 0;
  std::mutex mutex;
  absl::Status first;
  const auto run = [&] {
    for (size_t i = next++; i < count; i = next++) {
      const absl::Status status = work(i);
      if (!status.ok()) {
        next = count;
        const std::lock_guard lock(mutex);
        first.Update(status);
      }
    }
  };
  std::vector<std::thread> threads;
  for (size_t i = 1; i < std::min(count, at_once); ++i) {
    threads.emplace_back([&run, breaker = BucketBreaker::OfThread()] {
      const BucketBreaker::Scope scope(breaker);
      run();
    });
  }
  run();
  for (std::thread& thread : threads) {
    thread.join();
  }
  return first;
}

}  // namespace varve
