// The threads that serve connections: as many as are needed for one of them to be free.
//
// A statement runs on the thread that read it, so that nothing is handed over. It may wait there
// for the disk; when the last free thread begins to work, one more is started. So a statement never
// waits for another one to be done, and there are no more threads than active clients, and one.
// Those that are not needed for a while end.
//
// Thread-safety: any thread. Ownership: owns its threads; the destructor waits for them, so what
// they run must have been told to stop.
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <mutex>
#include <thread>

#include "absl/time/time.h"

namespace varve {

class Threads {
 public:
  // Handles what connections bring: for this long, or until all is to end (true).
  using Serve = std::function<bool(absl::Duration time)>;
  Threads(size_t fewest, Serve serve);
  ~Threads();
  Threads(const Threads&) = delete;
  Threads& operator=(const Threads&) = delete;

  // While it lives, the calling thread works and may wait.
  class Work {
   public:
    explicit Work(Threads* threads) : threads_(threads) {
      if (threads_->working_.fetch_add(1) + 1 >= threads_->count_.load()) {
        threads_->AddThread();
      }
    }
    ~Work() { threads_->working_.fetch_sub(1); }
    Work(const Work&) = delete;
    Work& operator=(const Work&) = delete;

   private:
    Threads* const threads_;
  };

  // While it lives, a thread that works waits for its client, and needs no processor.
  class Idle {
   public:
    explicit Idle(Threads* threads) : threads_(threads) { ++threads_->idle_; }
    ~Idle() { --threads_->idle_; }
    Idle(const Idle&) = delete;
    Idle& operator=(const Idle&) = delete;

   private:
    Threads* const threads_;
  };

  size_t working() const { return working_; }
  size_t idle() const { return idle_; }  // among those
  // Fewer than are needed if the system starts no more; statements then wait for each other.
  size_t count() const { return count_; }

 private:
  void AddThread();
  void Run(std::list<std::thread>::iterator self, bool is_spare);
  // Whether a spare thread may end now.
  bool MayEnd();

  const size_t fewest_;
  const Serve serve_;
  std::atomic<size_t> working_ = 0;
  std::atomic<size_t> idle_ = 0;
  std::atomic<size_t> count_ = 0;
  std::mutex mutex_;  // of what follows
  std::list<std::thread> running_;
  std::list<std::thread> ended_;  // to be joined
  bool stopping_ = false;
};

}  // namespace varve
